import { ignoreDamage } from "../../../data/backup/mod.ts";
import { isOutdated, type ListedState, type Place } from "../place/mod.ts";

/**
 * Deletes the deputy's states from before the writer's oldest, which a deputy that no longer acts leaves behind. It spares
 * the pieces that no state names, since the deputy may be uploading.
 */
export async function pruneDeputyStates(place: Place): Promise<void> {
  const deputy = place.ofDeputy();
  const [all, ofWriter] = [await deputy.states(), await place.states()];
  const expired = all.filter((state) => state.timeMs < ofWriter[0]!.timeMs && isOutdated(state, ofWriter.at(-1)!));
  if (expired.length === 0) return;
  const needed = await piecesOf(deputy, all.filter((state) => !expired.includes(state)));
  for (const piece of (await piecesOf(deputy, expired)).difference(needed)) await deputy.cluster.storage.remove(piece);
  for (const { name } of expired) await deputy.cluster.storage.remove(name);
}

async function piecesOf(place: Place, states: readonly ListedState[]): Promise<Set<string>> {
  const all = new Set<string>();
  for (const listed of states) {
    const state = await place.readState(listed).catch(ignoreDamage);
    for (const piece of state?.parts.flatMap(({ pieces }) => pieces) ?? []) all.add(piece);
  }
  return all;
}
