/** Which of a place's keys a restore needs. */
import { CellError } from "../../../base/mod.ts";
import { BACKUP_KEY_SECRET } from "../../../package/mod.ts";
import type { ListedState, Place } from "../place/mod.ts";

/** Throws PERMISSION_DENIED unless the key opens `state`. A replaced key needs a time, since it misses later writes. */
export async function assertKeyFits(place: Place, state: ListedState, atMs: number | null): Promise<void> {
  const generations = await place.generations();
  const last = generations.findLastIndex(({ keyId }) => keyId === place.cluster.key.id);
  const [own, successor] = [generations[last], generations[last + 1]];
  if (own === undefined) {
    if (generations.length === 0) return;
    throw refusal("the key is wrong. It needs the key that cell backup --to has shown for this place");
  }
  if (successor !== undefined && (atMs === null || state.generation > own.number)) {
    const at = new Date(successor.storedAtMs - 1).toISOString();
    throw refusal(`the key has been replaced. Give the new one. For the last state under this key: --at ${at}`);
  }
  if (await place.hasOtherKey(state)) {
    throw refusal(`the state of that time was made with an earlier key. Give that key as ${BACKUP_KEY_SECRET}`);
  }
}

/** Throws FAILED_PRECONDITION if the place was opened with a replaced key, which must open nothing that is new. */
export async function assertNewestKey(place: Place): Promise<void> {
  const newest = await place.newestGeneration();
  if (newest === undefined || newest.keyId === place.cluster.key.id) return;
  throw new CellError("FAILED_PRECONDITION", "it has a newer key than the one of this restore");
}

function refusal(message: string): CellError {
  return new CellError("PERMISSION_DENIED", message);
}
