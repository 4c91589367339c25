import { readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { toCellError, tolerating } from "../../base/mod.ts";
import { isLonger, nodeOfMember, restoredFolders } from "../identity/mod.ts";
import { readWholeStore, type WholeStore } from "../replica/mod.ts";

const REMOVED = "removed-";

/**
 * Reads the store from the member folders that were restored from a backup, choosing the most advanced log; undefined
 * if there are none. Throws FAILED_PRECONDITION while another process reads them, and DATA_LOSS if all are damaged.
 */
export async function readRestored(parent: string): Promise<WholeStore | undefined> {
  let best: WholeStore | undefined;
  let damage: unknown;
  for (const folder of restoredFolders(parent)) {
    try {
      const found = await readWholeStore(folder);
      if (best === undefined || isLonger(found.last, best.last)) best = found;
    } catch (error) {
      if (toCellError(error).code !== "DATA_LOSS") throw error;
      damage = error;
    }
  }
  if (best === undefined && damage !== undefined) throw damage;
  return best;
}

/** Whether all members of the store were on one machine: then nobody else can have it. */
export function wasOnOneMachine({ members }: WholeStore): boolean {
  return new Set(members.map(nodeOfMember)).size <= 1;
}

/** Deletes the folders restored from a backup, once this machine has a running store. */
export function forgetRestored(parent: string): void {
  // Finish any deletion that a crash interrupted.
  const begun = readdirSync(parent).filter((name) => name.startsWith(REMOVED));
  for (const name of begun) rmSync(join(parent, name), { recursive: true, force: true });
  for (const folder of restoredFolders(parent)) {
    // Rename before deleting, so that another process cannot claim a half-deleted folder.
    const removed = join(parent, REMOVED + crypto.randomUUID());
    tolerating(["ENOENT"], () => renameSync(folder, removed));
    rmSync(removed, { recursive: true, force: true });
  }
}
