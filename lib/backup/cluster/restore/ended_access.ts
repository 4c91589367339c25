/**
 * Keeps a restore to an earlier time from letting people in again. A grant comes back only if the backup's newest states
 * have the same version of it. So if those cannot be read, none does.
 */
import { ignoreDamage } from "../../../data/backup/mod.ts";
import type { GrantVersion } from "../../../fleet/mod.ts";
import { deputyStateFor, type ListedState, type Place } from "../place/mod.ts";

/** The difference between the grants of a restored state and the newest ones. */
export interface EndedAccess {
  /** The people whose restored grant is not the newest one. */
  readonly names: string[];
  /** They replace the outdated versions. A later grant that a surviving member has replaces them in turn. */
  readonly removals: GrantVersion[];
}

/** Reads the grants of the writer's newest state, and of the deputy's. Returns none if one of the two cannot be read. */
export async function newestGrants(place: Place, newest: ListedState): Promise<GrantVersion[]> {
  const deputy = place.ofDeputy();
  const ofDeputy = deputyStateFor(newest, await deputy.states(), Infinity);
  const states = await Promise.all([place.readState(newest), ...ofDeputy ? [deputy.readState(ofDeputy)] : []])
    .catch(ignoreDamage);
  return states?.flatMap(({ grants = [] }) => grants) ?? [];
}

/** Compares the grants. Each list may have several versions for one name. */
export function endedAccess(restored: readonly GrantVersion[], newest: readonly GrantVersion[]): EndedAccess {
  const [then, now] = [byName(restored), byName(newest)];
  // A state's records are read a moment after its facts, and so may have a grant whose name the facts lack.
  const changed = [...new Set([...then.keys(), ...now.keys()])].sort()
    .filter((name) => !Bun.deepEquals(then.get(name), now.get(name)));
  return {
    names: changed.filter((name) => then.get(name)?.isRemoval === false),
    removals: changed.map((name) => ({
      name,
      number: Math.max(then.get(name)?.number ?? 0, (now.get(name)?.number ?? 0) - 1),
      isRemoval: true,
    })),
  };
}

/** The version that counts for each name. */
function byName(versions: readonly GrantVersion[]): Map<string, GrantVersion> {
  const sorted = versions.toSorted((one, other) =>
    one.number - other.number || Number(one.isRemoval) - Number(other.isRemoval)
  );
  return new Map(sorted.map((version) => [version.name, version]));
}
