import type { ReleaseCode, RememberedRelease, StoredRelease, StoredService } from "./stored_types.ts";

/** The number of replaced releases kept for rollbacks. With the running one that makes five, as in the cluster. */
const REPLACED_MAX = 4;

/**
 * Returns the active releases that stay when a candidate is promoted. A parallel candidate keeps all of them. Otherwise
 * a candidate of an active species replaces only that species, because the callers of the others cannot use it. A
 * candidate of a new species replaces all of them.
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
  return [...releases, ...earlier.beforeTakeover?.releases ?? [], ...earlier.replaced ?? []];
}

/**
 * Returns a release together with its scaling rules and swap mode. While a new release is on trial, an active release
 * gets the settings from before that trial.
 */
export function remembered(service: StoredService, release: StoredRelease): RememberedRelease {
  const { number, package: sha256, species, env, marks, role, createdAt } = release;
  const { rules, swap } = role === "active" ? service.earlier.beforeTrial ?? service : service;
  return { number, package: sha256, species, env, marks, rules, swap, createdAtMs: createdAt.getTime() };
}

/**
 * Returns the rollback history (`EarlierStates.replaced`) after a candidate has replaced the releases in `replaced`.
 * Omits the release whose code the candidate reuses.
 */
export function replacedAfter(
  service: StoredService,
  { marks }: StoredRelease,
  replaced: readonly StoredRelease[],
): readonly RememberedRelease[] | undefined {
  // Leave two kinds of release out of this node's rollback history: one that a cluster-wide release replaces, and a
  // cluster-wide release that is replaced because the node returns to the node's own service.
  const isClusters = (one: StoredRelease) =>
    marks.kept !== undefined || (one.marks.kept !== undefined && service.earlier.beforeTakeover !== undefined);
  const added = replaced.filter((one) => !isClusters(one) && one.number !== marks.again);
  if (added.length === 0) return service.earlier.replaced;
  const newest = added.toReversed().map((release) => remembered(service, release));
  return [...newest, ...service.earlier.replaced ?? []].slice(0, REPLACED_MAX);
}

/** Whether a service is a stranger's code, to which this node only lends its resources. */
export function isLent({ releases }: Pick<StoredService, "releases">): boolean {
  return releases.some(({ marks }) => marks.origin?.lent !== undefined);
}
