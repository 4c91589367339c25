/**
 * Old species (earlier, incompatible API versions of a service) run beside the newest release, on the same nodes and
 * with as many replicas. Each release lists the releases that keep running beside it, so undoing a release restores the
 * previous set of species. These releases stay in the release history, which retains their packages. An old species has
 * its own variables, but always the secrets of the newest release.
 *
 * Turned down: a service for each species, because secrets, hosts, data and access lists all go by the name.
 */
import { RELEASES_KEPT } from "./record_body_codec.ts";
import type { Release } from "./record_types.ts";

/**
 * The maximum number of earlier API versions (old species) that run beside the newest release. The release history also
 * needs room for the newest release and its fallback.
 */
export const OLD_SPECIES_MAX: number = RELEASES_KEPT - 2;

/**
 * The rule by which a new release replaces the running species.
 *
 * - "deploy": it replaces the release of its own species. If there is none, it replaces all.
 * - "parallel": it replaces only the release of its own species.
 * - "rollback": it replaces the release of its own species. If there is none, it replaces the newest, unless the two have run
 *   side by side: then it brings a removed species back.
 */
export type Succession = "deploy" | "parallel" | "rollback";

/**
 * Returns the releases of earlier API versions that run beside `release`, newest first. `releases` is the release
 * history.
 */
export function oldSpeciesOf(release: Release | undefined, releases: readonly Release[]): Release[] {
  return releases.filter(({ number }) => release?.beside?.includes(number));
}

/**
 * Returns the releases that run: the newest of `releases`, followed by the releases of earlier API versions that run
 * beside it.
 */
export function runningSpeciesOf(releases: readonly Release[]): Release[] {
  return [...releases.slice(0, 1), ...oldSpeciesOf(releases[0], releases)];
}

/**
 * Returns the releases that keep running beside a new release of API version `species`. `proved` is the release history
 * without `trial`, the release that is still rolling out and that the new one replaces.
 */
export function survivorsOf(
  proved: readonly Release[],
  trial: Release | undefined,
  species: string,
  succession: Succession,
): Release[] {
  const running = runningSpeciesOf(proved);
  const others = running.filter((release) => release.species !== species);
  const continuesParallel = trial?.species === species && trial.beside !== undefined;
  if (succession === "parallel" || continuesParallel || others.length < running.length) return others;
  if (succession !== "rollback") return [];
  const isAdded = running.length <= OLD_SPECIES_MAX && haveRunTogether(proved, species, running[0]?.species);
  return isAdded ? running : running.slice(1);
}

function haveRunTogether(releases: readonly Release[], ...species: readonly (string | undefined)[]): boolean {
  return releases.some((release) => {
    const together = [release, ...oldSpeciesOf(release, releases)];
    return species.every((one) => together.some((other) => other.species === one));
  });
}
