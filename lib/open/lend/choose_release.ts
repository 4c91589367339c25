import { HOUR } from "../../base/mod.ts";
import { type History, type PublishedRelease, releasesByService } from "../../registry/mod.ts";
import type { StoredLending } from "./lendings_file.ts";

/** The wait of an update without `[registry] min_age`: an author who looks once a day can withdraw a thief's release. */
export const UPDATE_AGE_MS: number = 24 * HOUR;

/** The release of a service that may run now, and a newer one that may not yet. */
export interface ReleaseChoice {
  readonly release: PublishedRelease | undefined;
  readonly waiting: { readonly release: number; readonly leftMs: number } | undefined;
}

/** Identifies a release. It has the package, because after a revocation another release can take the same number. */
export function releaseKey(release: Pick<PublishedRelease, "service" | "release" | "package">): string {
  return `${release.service}/${release.release}/${release.package}`;
}

/** The open releases that are not withdrawn, oldest first, of each service that has ever had an open release. */
export function standingReleases(history: History): Map<string, PublishedRelease[]> {
  const services = [...releasesByService(history)].filter(([, all]) => all.some(({ open }) => open !== undefined));
  return new Map(services.map(([service, all]) => [service, all.filter((one) => one.open && !one.withdrawal)]));
}

/** Returns the sightings of `releases`: the earlier one, or else a new one. */
export function sightingsOf(
  releases: readonly PublishedRelease[],
  before: StoredLending["seen"],
  { nowMs, wasChosen }: { nowMs: number; wasChosen: boolean },
): StoredLending["seen"] {
  return Object.fromEntries(releases.map((release) => {
    // A board without a clock boots in the past, and the release would be old as soon as the clock is set.
    const atMs = wasChosen ? nowMs : Math.max(nowMs, Date.parse(release.time));
    return [releaseKey(release), before[releaseKey(release)] ?? { atMs, wasChosen }];
  }));
}

/** Chooses the newest of a service's standing releases that is old enough. `minAgeMs` is 0 if it is not set. */
export function chooseRelease(
  releases: readonly PublishedRelease[],
  seen: StoredLending["seen"],
  { nowMs, minAgeMs }: { nowMs: number; minAgeMs: number },
): ReleaseChoice {
  const leftMsOf = (release: PublishedRelease): number => {
    const { atMs, wasChosen } = seen[releaseKey(release)] ?? { atMs: nowMs, wasChosen: false };
    if (minAgeMs === 0 && wasChosen) return 0;
    return atMs + (minAgeMs || UPDATE_AGE_MS) - nowMs;
  };
  const release = releases.findLast((one) => leftMsOf(one) <= 0);
  const newest = releases.at(-1);
  const isWaiting = newest !== undefined && newest !== release;
  return { release, waiting: isWaiting ? { release: newest.release, leftMs: leftMsOf(newest) } : undefined };
}
