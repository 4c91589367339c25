import { machineName, MemberFolder, newMemberName, nodeId, noteRevision, switchStore } from "../identity/mod.ts";
import type { KeyValueStore } from "../kv/mod.ts";
import { restoreStore } from "../replica/mod.ts";
import { RaftLogStore } from "../storage/mod.ts";

/** A store that replaces an earlier store, and the folder to write it to. */
export interface Successor {
  readonly service: string;
  /** The store service's folder, in which the new member's folder is created. */
  readonly parent: string;
  readonly group: string;
  /** The contents of the new store. The caller must already have called `KeyValueStore.beginAnew` on it. */
  readonly store: KeyValueStore;
}

/**
 * Writes the only member of a new store into a new folder, and then makes this machine belong to that store. After a crash or an
 * error, the machine has the whole new store or all that it had before.
 */
export async function writeSuccessor({ service, parent, group, store }: Successor): Promise<void> {
  const node = await nodeId() ?? machineName();
  const folder = MemberFolder.claimNew(parent);
  let files: RaftLogStore | undefined;
  try {
    try {
      const member = folder.memberId(undefined, () => newMemberName(node, folder.number));
      folder.dedicateTo(group);
      ({ store: files } = await RaftLogStore.open(folder.disk, {}));
      await restoreStore(files, member, store);
      noteRevision(service, store.revision);
    } catch (error) {
      folder.remove();
      throw error;
    }
    // Switch this machine to the new store while the new member's folder is still locked. Otherwise another process
    // would move that folder aside as belonging to a different store.
    switchStore(parent, group);
  } finally {
    await (files ?? folder.disk).close();
  }
}
