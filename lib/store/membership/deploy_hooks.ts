/** The steps of `cell deploy consensus` before and after it starts the members. */
import { join } from "node:path";
import { CellError, holdsWithin, MINUTE, MS, ONLY_IF_GONE, pollWithin, SECOND } from "../../base/mod.ts";
import { dataDirectory } from "../../host/home/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { connectService } from "../../service/mod.ts";
import {
  hasHeardCluster,
  hasMemberLog,
  isAlone,
  isRecentSuccessor,
  knownRevision,
  nodes,
  noteRevision,
  readStoreRecord,
} from "../identity/mod.ts";
import { KeyValueStore } from "../kv/mod.ts";
import { INTERRUPTED_RESTORE } from "../member/mod.ts";
import type * as Api from "../role_api.ts";
import { assertAuthority } from "./bootstrap_store.ts";
import { bootstrapNode } from "./choose_bootstrap_node.ts";
import { awaitsRestore, isBlank, MemberSurvey, mostAdvanced, restoreOn } from "./member_survey.ts";
import { settledWarnings } from "./settled_warnings.ts";

/** How often a deploy asks for the store again. */
const POLL_MS = 100 * MS;
/** Other nodes hear of a new store within this time. */
const HEARD_MS_MAX = 2 * SECOND;
/** An empty store that is younger than this was probably founded by this deploy. */
const NEW_MS_MAX = 1 * MINUTE;

const BEGAN_EMPTY = "the store is new and has no keys. Clients use it in the place of any earlier store. " +
  "To have the earlier keys, before anything is written: cell consensus snapshot restore FILE";

/**
 * The check before a deploy starts any member. Throws FAILED_PRECONDITION if a restore here is unfinished, or if a
 * store must be founded by another node; if that is not known yet, the members check it later. Returns whether this
 * node must run a member, because it has the files of a store that runs nowhere.
 */
export async function admitStore(service: string): Promise<boolean> {
  assertNotRestoring(service);
  await using agent = await connectToAgent();
  const isRunning = async () => (await agent.discover(service)).length > 0;
  if (readStoreRecord(folderOf(service)) !== undefined) return hasMemberLog(folderOf(service)) && !await isRunning();
  const mayStart = async (): Promise<boolean> =>
    bootstrapNode(await nodes() ?? [])?.isSelf !== false || await isRunning();
  if (!await holdsWithin(HEARD_MS_MAX, mayStart, { intervalMs: POLL_MS })) await assertAuthority();
  return false;
}

/** Waits until the newly deployed members form a store, founding it if needed. Returns warnings for the operator. */
export async function settleStore(service: string, instances: number): Promise<string[]> {
  assertNotRestoring(service);
  await using client = await connectService(service);
  const hasBegunEmpty = await found(service, () => client.call("found", []));
  const members = () => client.call("members", []) as Promise<Api.MemberStatus[]>;
  const warnings = await settledWarnings({
    members,
    standing: () => client.call("standing", []) as Promise<Api.MemberStanding>,
  }, instances);
  const { member, revision, bytes } = await client.call("status", []) as Api.StoreStatus;
  if (member !== undefined) noteRevision(service, revision);
  // Also detect an empty store that this deploy did not found explicitly, because the member on a standalone machine
  // founds one by itself.
  const isEmpty = hasBegunEmpty || (bytes === 0 && isRecentSuccessor(revision, NEW_MS_MAX));
  return isEmpty ? [BEGAN_EMPTY, ...warnings] : warnings;
}

/** Founds a store if there is none. Returns whether an empty store has replaced an earlier store. */
async function found(service: string, foundOnAny: () => Promise<unknown>): Promise<boolean> {
  // Found no store if this machine has a member's log, because that member is about to open the existing store.
  if (hasMemberLog(folderOf(service))) return false;
  const mayHaveHadStore = knownRevision(service) !== undefined || bootstrapNode(await nodes() ?? [])?.isPromoted;
  await using survey = new MemberSurvey(service);
  let isReplacing = false;
  const reports = await pollWithin(Infinity, () => survey.ask(), async (reports) => {
    if (reports.some(awaitsRestore)) throw new CellError("FAILED_PRECONDITION", INTERRUPTED_RESTORE);
    const isAllBlank = reports.length > 0 && reports.every(isBlank);
    isReplacing = isAllBlank && mayHaveHadStore === true && !await isAlone();
    return !isReplacing || await hasHeardCluster();
  }, { intervalMs: POLL_MS });
  if (!isReplacing) {
    const others = reports.filter((report) => !isBlank(report));
    // Ask the member with the most advanced copy of the store's data to found the store. Any other member would found
    // an empty store and ignore the backup.
    const chosen = mostAdvanced(others) ?? others[0];
    await (chosen?.connect().then((client) => client.call("found", [])) ?? foundOnAny());
    return false;
  }
  await assertAuthority();
  await assertNobodyAway();
  // Restore an empty snapshot, so that the new store takes precedence over the earlier one. The members may be new
  // machines that do not know of the earlier store.
  await restoreOn(reports[0]!, emptySnapshot());
  return true;
}

/**
 * Throws if a node is offline, because it may hold the earlier store, whose keys a new empty store would hide. The
 * newly deployed members then wait, and join the earlier store when its nodes return.
 */
async function assertNobodyAway(): Promise<void> {
  const away = (await nodes() ?? []).filter(({ state }) => state !== "alive").map(({ name }) => name);
  if (away.length === 0) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `founding an empty store: this cluster had a store, and it may be on a node that is away: ${away.join(", ")}. ` +
      `${ONLY_IF_GONE}: cell consensus recover FILE with a snapshot, ` +
      "or for an empty store first: cell members remove NODE. See cell help guide store-members",
  );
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
