import { type Ages, ignoreDamage } from "../../../data/backup/mod.ts";
import { eventsBackupName } from "../node_events.ts";
import { expiredStates, type ListedState, type Place, type State } from "../place/mod.ts";

/**
 * Returns the pieces of a state that the place does not list. Damage seldom comes alone, so if one of the `suspects` cannot
 * be read, it reads all pieces, and returns those that fail too.
 */
export async function lostPieces(place: Place, { parts }: State, suspects: readonly string[]): Promise<Set<string>> {
  const needed = parts.flatMap(({ pieces }) => pieces);
  const lost = new Set(needed).difference(new Set(await place.pieces()));
  // The listing has just worked, so any failure is the piece's. Throwing for a bad sector would stop all uploads.
  const fails = (piece: string): Promise<boolean> => place.cluster.read(piece).then(() => false, () => true);
  let isDamaged = false;
  for (const piece of suspects) isDamaged ||= needed.includes(piece) && await fails(piece);
  for (const piece of isDamaged ? needed : []) if (await fails(piece)) lost.add(piece);
  return lost;
}

/**
 * Deletes the expired states, the pieces that no other state needs, and the data of the services and nodes that only
 * expired states name. No upload may run meanwhile.
 */
export async function prune(place: Place, ages: Ages): Promise<void> {
  const all = await place.states();
  const expired = expiredStates(all, ages);
  const kept = await readAll(place, all.filter((state) => !expired.includes(state)));
  // States with the same releases name the same services and nodes, so only the first of them is downloaded.
  const firsts = expired.filter((state) => state.releases !== all[all.indexOf(state) - 1]?.releases);
  const gone = foldersOf(await readAll(place, firsts)).difference(foldersOf(kept));
  for (const folder of gone) await place.removeData(folder);
  for (const { name } of expired) await place.cluster.storage.remove(name);
  const needed = new Set(kept.flatMap(({ parts }) => parts.flatMap(({ pieces }) => pieces)));
  for (const piece of await place.pieces()) if (!needed.has(piece)) await place.cluster.storage.remove(piece);
}

/** Leaves out the damaged states. */
async function readAll(place: Place, listed: readonly ListedState[]): Promise<State[]> {
  const states: (State | undefined)[] = [];
  for (const one of listed) states.push(await place.readState(one).catch(ignoreDamage));
  return states.filter((state) => state !== undefined);
}

/** The names of the folders below `data/`. */
function foldersOf(states: readonly State[]): Set<string> {
  return new Set(
    states.flatMap((
      { services, nodeIds = [] },
    ) => [...services.map(({ name }) => name), ...nodeIds.map(eventsBackupName)]),
  );
}
