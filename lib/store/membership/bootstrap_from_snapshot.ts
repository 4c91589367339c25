import { readdirSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import { dataDirectory } from "../../host/home/mod.ts";
import { CheckpointLoader, type KeyValueStore } from "../kv/mod.ts";
import { admitStore, assertAuthority } from "./bootstrap_store.ts";
import {
  clusterId,
  machineName,
  MemberFolder,
  newGroupName,
  newMemberName,
  nodeId,
  noteFounded,
} from "../identity/mod.ts";
import { restoreStore } from "../replica/mod.ts";
import { RaftLogStore } from "../storage/mod.ts";

/** The store in a snapshot. Throws `MalformedError` if that is damaged. */
export async function loadSnapshot(snapshot: AsyncIterable<Uint8Array>): Promise<KeyValueStore> {
  const loader = new CheckpointLoader();
  for await (const piece of snapshot) loader.add(piece);
  return loader.finish();
}

/**
 * Writes the first member of a new store from a snapshot, for the next deploy to start. So no client ever meets an empty store.
 * Gives its revision. Throws FAILED_PRECONDITION if this node has files of a store, or another node has to found it.
 */
export async function bootstrapFromSnapshot(service: string, snapshot: AsyncIterable<Uint8Array>): Promise<number> {
  const store = await loadSnapshot(snapshot);
  await admitStore(service);
  const [node, group] = [await nodeId() ?? machineName(), newGroupName(await clusterId())];
  const parent = dataDirectory(service);
  if (readdirSync(parent).length > 0) {
    const advice = `To replace the store in it: cell rm ${service}, then move the folder away`;
    throw new CellError("FAILED_PRECONDITION", `restoring a snapshot: ${parent} is not empty. ${advice}`);
  }
  // `admitStore` leaves a doubt to the members, and a member that has a store asks nobody.
  await assertAuthority();
  const folder = MemberFolder.claim(parent);
  try {
    const member = folder.memberId(undefined, () => newMemberName(node, folder.number));
    const { store: files } = await RaftLogStore.open(folder.disk, {});
    await restoreStore(files, member, store).finally(() => files.close());
    noteFounded(parent, group);
    return store.revision;
  } catch (error) {
    folder.remove();
    throw error;
  }
}
