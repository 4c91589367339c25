import { readdirSync, rmSync } from "node:fs";
import { CellError, isDiskFull, toCellError } from "../../base/mod.ts";
import { dataDirectory } from "../../host/home/mod.ts";
import { loadSnapshot } from "../replica/mod.ts";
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
import { RECOVERY_WAIT_MS, writeSuccessor } from "../member/mod.ts";
import { awaitsRestore, isBlank, isHere, isLed, type MemberReport, MemberSurvey, restoreOn } from "./member_survey.ts";

/** The result of restoring a store from a snapshot. */
export interface RestoredStore {
  readonly revision: number;
  /** Whether the store is running. If false, it is on disk and starts with the next deploy. */
  readonly isRunning: boolean;
}

/**
 * Restores a store from a snapshot: fills an unused running store, or writes a store for the next deploy. Throws
 * FAILED_PRECONDITION if the running store has keys or no majority, if this node has files of a store, or if another
 * node has to found the store. Calls `onWait` before waiting for other members.
 */
export async function bootstrapFromSnapshot(
  service: string,
  snapshot: AsyncIterable<Uint8Array>,
  onWait: (waitMs: number) => void,
): Promise<RestoredStore> {
  await using survey = new MemberSurvey(service);
  const reports = await conclusiveReports(survey, onWait);
  const here = reports.find(isHere);
  const led = reports.find(isLed);
  if (led !== undefined) return { revision: await restoreOn(led, snapshot), isRunning: true };
  if (here === undefined) return { revision: await writeStore(service, snapshot), isRunning: false };
  if (knowsStore(here)) {
    const advice = "To put the snapshot in the place of this store: cell consensus recover FILE";
    throw new CellError("FAILED_PRECONDITION", `restoring a snapshot: ${here.status.warnings[0]}\n${advice}`);
  }
  await assertMayRestore(service);
  return { revision: await restoreOn(here, snapshot), isRunning: true };
}

/**
 * Returns the status of the running members before a restore. The restored store will replace any other, so silent or
 * electing members get as long to report a leader as in `cell consensus recover`. Throws FAILED_PRECONDITION if a
 * member stays silent.
 */
async function conclusiveReports(survey: MemberSurvey, onWait: (waitMs: number) => void): Promise<MemberReport[]> {
  let reports = await survey.ask();
  const isDecided = () => reports.some((report) => isLed(report) || (isHere(report) && knowsStore(report)));
  if (isDecided() || (survey.silent === 0 && !reports.some(knowsStore))) return reports;
  onWait(RECOVERY_WAIT_MS);
  for await (reports of survey.askFor(RECOVERY_WAIT_MS)) if (isDecided()) return reports;
  if (survey.silent === 0) return reports;
  throw new CellError(
    "FAILED_PRECONDITION",
    "restoring a snapshot: a member of the store runs, and does not answer. Try again; cell ps --all shows its node",
  );
}

function knowsStore(report: MemberReport): boolean {
  return !isBlank(report) && !awaitsRestore(report);
}

/** Writes a store for the next deploy. Until that is done, `isRestoring` in the record keeps members from founding an empty one. */
async function writeStore(service: string, snapshot: AsyncIterable<Uint8Array>): Promise<number> {
  await assertMayRestore(service);
  const cluster = await clusterId();
  const parent = dataDirectory(service);
  const isRepeated = readStoreRecord(parent)?.isRestoring === true;
  // Ignore dot files, because a crash may have left the store record's temporary file.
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

/**
 * Throws unless this node may restore the store: it is the bootstrap node, or that node is away and this node has had
 * the store.
 */
async function assertMayRestore(service: string): Promise<void> {
  const isFounderAway = bootstrapNode(await nodes() ?? [])?.state !== "alive";
  if (isFounderAway && knownRevision(service) !== undefined && await hasHeardCluster()) return;
  await assertAuthority();
}
