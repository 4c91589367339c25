import { readdirSync, rmSync } from "node:fs";
import { CellError, isDiskFull, toCellError } from "../../base/mod.ts";
import { dataDirectory } from "../../host/home/mod.ts";
import { CheckpointLoader, type KeyValueStore } from "../kv/mod.ts";
import { assertAuthority } from "./bootstrap_store.ts";
import { bootstrapNode } from "./choose_bootstrap_node.ts";
import {
  clusterId,
  decideStore,
  forgetStore,
  hasHeardCluster,
  knownRevision,
  memberFolders,
  newGroupName,
  nodes,
  readStoreRecord,
  successorGroupName,
  successorRevision,
} from "../identity/mod.ts";
import { writeSuccessor } from "../member/mod.ts";
import { awaitsRestore, isBlank, isLed, MemberSurvey, restoreOn } from "./member_survey.ts";

/** The store in a snapshot. Throws `MalformedError` if that is damaged. */
export async function loadSnapshot(snapshot: AsyncIterable<Uint8Array>): Promise<KeyValueStore> {
  const loader = new CheckpointLoader();
  for await (const piece of snapshot) loader.add(piece);
  return loader.finish();
}

/** A store that was made of a snapshot. */
export interface RestoredStore {
  readonly revision: number;
  /** False if it waits on the disk for the next deploy. */
  readonly isRunning: boolean;
}

/**
 * Makes a store of a snapshot: fills a running store that nobody has used, or writes one for the next deploy. Throws
 * FAILED_PRECONDITION if the running store has keys or no majority, if this node has files of a store, or if another node has to
 * found it.
 */
export async function bootstrapFromSnapshot(
  service: string,
  snapshot: AsyncIterable<Uint8Array>,
): Promise<RestoredStore> {
  await using survey = new MemberSurvey(service);
  const reports = await survey.ask();
  const here = reports.find(({ nodeId }) => nodeId === undefined);
  const led = reports.find(isLed);
  if (led !== undefined) return { revision: await restoreOn(led, snapshot), isRunning: true };
  if (here === undefined) return { revision: await writeStore(service, snapshot), isRunning: false };
  if (!isBlank(here) && !awaitsRestore(here)) {
    const advice = "To put the snapshot in the place of this store: cell consensus recover FILE";
    throw new CellError("FAILED_PRECONDITION", `restoring a snapshot: ${here.status.warnings[0]}\n${advice}`);
  }
  await assertMayRestore(service);
  return { revision: await restoreOn(here, snapshot), isRunning: true };
}

/** The record says from the first step to the last that a restore goes on, so no client ever meets an empty store. */
async function writeStore(service: string, snapshot: AsyncIterable<Uint8Array>): Promise<number> {
  await assertMayRestore(service);
  const cluster = await clusterId();
  const parent = dataDirectory(service);
  const isRepeated = readStoreRecord(parent)?.isRestoring === true;
  // A crash may have left the temporary file of the record.
  if (!isRepeated && readdirSync(parent).some((name) => !name.startsWith("."))) {
    const advice = `To replace the store in it: cell rm ${service}, then move the folder away`;
    throw new CellError("FAILED_PRECONDITION", `restoring a snapshot: ${parent} is not empty. ${advice}`);
  }
  decideStore(parent, { group: newGroupName(cluster), isRestoring: true });
  const store = await loadSnapshot(snapshot).catch((error) => {
    if (!isRepeated) forgetStore(parent);
    throw error;
  });
  for (const folder of memberFolders(parent)) rmSync(folder, { recursive: true, force: true });
  store.beginAnew(successorRevision(service, store.revision));
  const group = successorGroupName(cluster, store.revision, "recovered");
  await writeSuccessor({ service, parent, group, store }).catch((error) => {
    if (!isDiskFull(error) && toCellError(error).code !== "RESOURCE_EXHAUSTED") throw error;
    const message = `restoring a snapshot in ${parent}: the disk is full. Make room, and run the restore again`;
    throw new CellError("RESOURCE_EXHAUSTED", message, { cause: error });
  });
  return store.revision;
}

/** While the founding node does not answer, a node that has had the store may stand in for it. */
async function assertMayRestore(service: string): Promise<void> {
  const isFounderAway = bootstrapNode(await nodes() ?? [])?.state !== "alive";
  if (isFounderAway && knownRevision(service) !== undefined && await hasHeardCluster()) return;
  await assertAuthority();
}
