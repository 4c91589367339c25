import { join } from "node:path";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { CellError, MINUTE, MS, SECOND } from "../../base/mod.ts";
import { dataDirectory } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { connectService } from "../../service/mod.ts";
import { callerName, INTERRUPTED_RESTORE, type StoreMember } from "../member/mod.ts";
import { bootstrapNode } from "./choose_bootstrap_node.ts";
import {
  hasHeardCluster,
  hasMemberLog,
  isAlone,
  isRecentSuccessor,
  knownRevision,
  nodeId,
  nodes,
  noteRevision,
  readStoreRecord,
} from "../identity/mod.ts";
import { KeyValueStore } from "../kv/mod.ts";
import { awaitsRestore, isBlank, MemberSurvey, mostAdvanced, restoreOn } from "./member_survey.ts";
import type * as Api from "../role_api.ts";
import { UNREACHED } from "./group_membership.ts";

/** How often to check whether all members are there. */
const POLL_MS = 100 * MS;
/** Members that join get a small store in less; a large one is still on its way then. */
const SETTLE_MS_MAX = 10 * SECOND;
/** A store that was founded a moment ago is heard of on other nodes in less. */
const HEARD_MS_MAX = 2 * SECOND;
/** A store that a deploy has founded is younger when the deploy ends. */
const NEW_MS_MAX = 1 * MINUTE;

const BEGAN_EMPTY =
  "the store is new and has no keys. To have those of an earlier store, before anything is written: " +
  "cell consensus snapshot restore FILE";

/**
 * Founds a store for a cluster, if there is none. Of several members that wait for one, always the same does it, whichever is
 * asked, unless this one has a backup. Throws FAILED_PRECONDITION unless the call comes from a node that holds the authority's key.
 */
export async function bootstrapStore(member: StoreMember): Promise<void> {
  if (callerName() !== member.service) await assertAuthority();
  await member.links.refresh();
  if (member.hasReplica) return;
  const own = await nodeId() ?? "";
  const nameOf = (endpoint: string) => endpoint.includes("/") ? endpoint : `${own}/${endpoint}`;
  const others = member.links.all();
  const before = others.filter(({ endpoint }) => nameOf(endpoint) < nameOf(member.instance));
  const [first] = before.sort((a, b) => nameOf(a.endpoint) < nameOf(b.endpoint) ? -1 : 1);
  const isFound = others.some(({ introduction }) => introduction.group !== undefined);
  if (first !== undefined && !isFound && !member.hasBackup) await first.client.call("found", []);
  else if (!isFound) member.found();
  // A backup waits while the others have no leader.
  if (isFound && member.hasBackup) return;
  while (!member.hasReplica) await Bun.sleep(POLL_MS);
}

/**
 * Throws FAILED_PRECONDITION, before any member is started, if a restore was not finished here, or if a store would have to be
 * founded and another node has to do that. Where that is not known yet, the members find out. Returns whether this node has to
 * run a member, because it has the files of a store that runs nowhere.
 */
export async function admitStore(service: string): Promise<boolean> {
  assertNotRestoring(service);
  await using agent = await connectToAgent();
  const isRunning = async () => (await agent.discover(service)).length > 0;
  if (readStoreRecord(folderOf(service)) !== undefined) return hasMemberLog(folderOf(service)) && !await isRunning();
  const untilMs = performance.now() + HEARD_MS_MAX;
  while (bootstrapNode(await nodes() ?? [])?.isSelf === false && !await isRunning()) {
    if (performance.now() > untilMs) {
      await assertAuthority();
      break;
    }
    await Bun.sleep(POLL_MS);
  }
  return false;
}

/** Sees to it that a service that was just deployed is one store. Gives what its operator should know. */
export async function settleStore(service: string, instances: number): Promise<string[]> {
  assertNotRestoring(service);
  const client = await connectService(service);
  try {
    const hasBegunEmpty = await found(service, () => client.call("found", []));
    const status = () => client.call("status", []) as Promise<Api.StoreStatus>;
    const members = () => client.call("members", []) as Promise<Api.MemberStatus[]>;
    const warnings = await settledWarnings({ members, status }, instances);
    const { member, revision, bytes } = await status();
    if (member !== undefined) noteRevision(service, revision);
    // The member of a single machine founds a store by itself.
    const isEmpty = hasBegunEmpty || (bytes === 0 && isRecentSuccessor(revision, NEW_MS_MAX));
    return isEmpty ? [BEGAN_EMPTY, ...warnings] : warnings;
  } finally {
    await client.close();
  }
}

/** Founds a store if there is none. Returns whether it is an empty one in the place of an earlier store. */
async function found(service: string, foundOnAny: () => Promise<unknown>): Promise<boolean> {
  // A member of this machine is about to open the store.
  if (hasMemberLog(folderOf(service))) return false;
  const mayHaveHadStore = knownRevision(service) !== undefined || bootstrapNode(await nodes() ?? [])?.isPromoted;
  await using survey = new MemberSurvey(service);
  for (;; await Bun.sleep(POLL_MS)) {
    const reports = await survey.ask();
    if (reports.some(awaitsRestore)) throw new CellError("FAILED_PRECONDITION", INTERRUPTED_RESTORE);
    const isAllBlank = reports.length > 0 && reports.every(isBlank);
    if (!isAllBlank || !mayHaveHadStore || await isAlone()) {
      const others = reports.filter((report) => !isBlank(report));
      // Any other member would found an empty store beside a backup.
      const chosen = mostAdvanced(others) ?? others[0];
      await (chosen?.client.call("found", []) ?? foundOnAny());
      return false;
    }
    if (!await hasHeardCluster()) continue;
    await assertAuthority();
    // The members may be new machines, which do not know that there was a store.
    await restoreOn(reports[0]!, emptySnapshot());
    return true;
  }
}

async function* emptySnapshot(): AsyncGenerator<Uint8Array> {
  yield* new KeyValueStore().checkpoint();
}

function folderOf(service: string): string {
  return join(dataDirectory(), service);
}

function assertNotRestoring(service: string): void {
  if (!readStoreRecord(folderOf(service))?.isRestoring) return;
  const advice = `To do without the snapshot, remove ${folderOf(service)}`;
  throw new CellError("FAILED_PRECONDITION", `${INTERRUPTED_RESTORE}. ${advice}`);
}

/** The questions that tell whether a store is whole. */
interface SettlingStore {
  members(): Promise<Pick<Api.MemberStatus, "role" | "is_reachable">[]>;
  status(): Promise<Pick<Api.StoreStatus, "warnings">>;
}

/** Waits until a store has `instances` voters that reach each other, or for `SETTLE_MS_MAX`. Gives its warnings. */
export async function settledWarnings(store: SettlingStore, instances: number): Promise<string[]> {
  const untilMs = performance.now() + SETTLE_MS_MAX;
  for (; performance.now() < untilMs; await Bun.sleep(POLL_MS)) {
    // A member that has not joined yet fails. The last question reports a failure that stays.
    const members = await store.members().catch(() => []);
    const isWhole = members.length >= instances && members.some(({ role }) => role === "leader") &&
      members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
    if (!isWhole) continue;
    // The list is the leader's. Any member tells the status, and it may find the newest one later.
    const { warnings } = await store.status();
    if (!warnings.some((warning) => warning.includes(UNREACHED))) return warnings;
  }
  return (await store.status()).warnings;
}

/** One node decides, so that a cluster has one store. Throws FAILED_PRECONDITION on the others, and while it is not known. */
export async function assertAuthority(): Promise<void> {
  const caller = currentCall()?.caller.node;
  const first = bootstrapNode(await nodes() ?? []);
  const isFirst = first !== undefined && (caller === undefined ? first.isSelf : first.id === caller);
  if (isFirst || (caller === undefined && await isAlone())) return;
  const where = first === undefined
    ? "a node that holds the authority's key"
    : first.state === "alive"
    ? first.name
    : `${first.name}, which does not answer now and may have a store. If it is gone for good: ` +
      `cell consensus recover, or for an empty store first: cell members remove ${first.name}`;
  throw new CellError("FAILED_PRECONDITION", `founding the cluster's store: deploy it from ${where}`);
}
