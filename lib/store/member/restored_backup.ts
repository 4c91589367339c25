import { readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { errorCode, toCellError } from "../../base/mod.ts";
import { isLonger, nodeOfMember, restoredFolders } from "../identity/mod.ts";
import { readWholeStore, type WholeStore } from "../replica/mod.ts";

const REMOVED = "removed-";

/**
 * The store that a backup has brought back to this machine; undefined if there is none. Of several members it is the one with the
 * most of the log. Throws FAILED_PRECONDITION while another process reads it, DATA_LOSS if everything is damaged.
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

/** Removes what a backup has brought back: this machine has the store now. */
export function forgetRestored(parent: string): void {
  // A crash has interrupted this before.
  const begun = readdirSync(parent).filter((name) => name.startsWith(REMOVED));
  for (const name of begun) rmSync(join(parent, name), { recursive: true, force: true });
  for (const folder of restoredFolders(parent)) {
    // Another process may look for a folder at this moment, and must not take half of one.
    const removed = join(parent, REMOVED + crypto.randomUUID());
    try {
      renameSync(folder, removed);
    } catch (error) {
      if (errorCode(error) === "ENOENT") continue;
      throw error;
    }
    rmSync(removed, { recursive: true, force: true });
  }
}
