import type { ReleaseCode, StoredRelease, StoredService } from "./stored_types.ts";

/**
 * The active releases that stay when a candidate becomes active. All of them beside a parallel one. Where several species
 * run side by side, a candidate of one of them replaces that one alone: the callers of the others cannot use it.
 */
export function survivingReleases(
  releases: readonly StoredRelease[],
  { parallel, species }: Pick<StoredRelease, "parallel" | "species">,
): readonly StoredRelease[] {
  const active = releases.filter(({ role }) => role === "active");
  if (parallel) return active;
  const others = active.filter((release) => release.species !== species);
  return others.length === active.length ? [] : others;
}

/** The releases that a service runs or may go back to. Their packages and sealed settings have to stay. */
export function neededReleases({ releases, earlier }: StoredService): ReleaseCode[] {
  return [...releases, ...earlier.beforeTakeover?.releases ?? []];
}
