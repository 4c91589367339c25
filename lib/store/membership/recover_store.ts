import { CellError, HOUR, ONLY_IF_GONE, SECOND } from "../../base/mod.ts";
import { isAlone, isRecentSuccessor } from "../identity/mod.ts";
import { RECOVERY_WAIT_MS } from "../member/mod.ts";
import type * as Api from "../role_api.ts";
import { isLed, type MemberReport, MemberSurvey, mostAdvanced, restoreOn } from "./member_survey.ts";
import { settledWarnings } from "./settled_warnings.ts";

/** A leader that has just lost its majority steps down within this time. */
const CONFIRM_MS_MAX = 3 * SECOND;
/** For this long after a recovery, running `cell consensus recover` again is not an error. */
const REPEAT_MS_MAX = 1 * HOUR;

/** A store without a majority. */
export interface StrandedStore {
  /** The members that the store had; empty if no surviving member knows them. */
  readonly members: readonly Api.MemberStatus[];
  /** The id of the node with the most up-to-date copy of the store; undefined for this machine. */
  readonly nodeId: string | undefined;
  /** The node of each member that answers, with or without a copy; undefined for this machine. */
  readonly answering: readonly (string | undefined)[];
}

/** The input and callbacks of `recoverStore`. */
export interface RecoveryOptions {
  /** The contents of the new store. @default the most advanced copy that a member has */
  readonly snapshot?: AsyncIterable<Uint8Array> | undefined;
  /** Called when the wait for a majority begins. May throw to refuse. */
  onWait(waitMs: number): Promise<void>;
  /** Called if there is a snapshot and no member runs. May throw to refuse. Starts one member, and returns whether it did. */
  startFirst(): Promise<boolean>;
  /** Called before the store changes. May throw to refuse. Starts further members, and returns how many. */
  prepare(store: StrandedStore): Promise<number>;
}

/** A store that was recovered. */
export interface RecoveredStore {
  readonly revision: number;
  /** The number of running members. */
  readonly members: number;
  readonly warnings: readonly string[];
}

/**
 * Replaces a store that has lost its majority with a new store. Returns undefined if it was recovered recently. Throws
 * FAILED_PRECONDITION, without changing the store, if it has a majority or no member can start the new store.
 */
export async function recoverStore(
  service: string,
  { snapshot, onWait, startFirst, prepare }: RecoveryOptions,
): Promise<RecoveredStore | undefined> {
  await using survey = new MemberSurvey(service);
  let reports = await survey.ask();
  const hasSnapshot = snapshot !== undefined;
  if (await isRecovered(reports, hasSnapshot)) return undefined;
  await onWait(RECOVERY_WAIT_MS);
  for await (reports of survey.askFor(RECOVERY_WAIT_MS)) {
    if (await isRecovered(reports, hasSnapshot)) return undefined;
  }
  // Do not start a member on a standalone machine, where it would found an empty store by itself.
  if (hasSnapshot && reports.length === 0 && !await isAlone() && await startFirst()) {
    for await (reports of survey.askFor(RECOVERY_WAIT_MS)) if (reports.length > 0) break;
    if (await isRecovered(reports, hasSnapshot)) return undefined;
  }
  const chosen = chooseMember(reports, hasSnapshot);
  const answering = reports.map(({ nodeId }) => nodeId);
  const added = await prepare({ members: chosen.members, nodeId: chosen.nodeId, answering });
  const client = await chosen.connect();
  const revision = await restoreOn(chosen, snapshot ?? client.stream("snapshot", [{ consistency: "stale" }]));
  const members = reports.length + added;
  const warnings = await settledWarnings({
    members: async () => await (await chosen.connect()).call("members", []) as Api.MemberStatus[],
    standing: async () => await (await chosen.connect()).call("standing", []) as Api.MemberStanding,
  }, members);
  return { revision, members, warnings };
}

/**
 * Reports whether the store has a majority because it was recovered recently. Throws FAILED_PRECONDITION if it has a
 * majority for any other reason. An empty store does not count as recovered, since a deploy may have founded it; nor
 * does any store if a snapshot is given, since no member knows which snapshot it came from.
 */
async function isRecovered(reports: readonly MemberReport[], hasSnapshot: boolean): Promise<boolean> {
  const confirmed = await Promise.all(reports.filter(isLed).map(async (report) => await reads(report) ? [report] : []));
  const [led] = confirmed.flat();
  if (led === undefined) return false;
  const { revision, bytes } = led.status;
  if (!hasSnapshot && bytes > 0 && isRecentSuccessor(revision, REPEAT_MS_MAX)) return true;
  const advice = "For a member that is gone for good: cell consensus remove MEMBER" +
    (hasSnapshot || bytes === 0 ? ". To fill a store that has no keys: cell consensus snapshot restore FILE" : "");
  throw new CellError(
    "FAILED_PRECONDITION",
    `recovering the store: it has a majority, so nothing was changed. ${advice}`,
  );
}

/**
 * Reports whether a majority confirms a read. PERMISSION_DENIED counts too, since the rules are checked after the
 * confirmation.
 */
function reads({ connect }: MemberReport): Promise<boolean> {
  return connect().then((client) => client.call("range", [{ prefix: "", limit: 0 }], { timeoutMs: CONFIRM_MS_MAX }))
    .then(() => true, (error) => error instanceof CellError && error.code === "PERMISSION_DENIED");
}

/**
 * Chooses the member that starts the recovered store: the one with the most up-to-date copy. If a snapshot is given, a
 * member without a copy is enough.
 */
function chooseMember(reports: readonly MemberReport[], hasSnapshot: boolean): MemberReport {
  const chosen = mostAdvanced(reports) ?? (hasSnapshot ? reports[0] : undefined);
  if (chosen !== undefined) return chosen;
  const found = reports.length > 0
    ? "no member that answers has a copy of it. Name a snapshot: cell consensus recover FILE"
    : hasSnapshot
    ? "no member answers. To make a new store of a snapshot: cell consensus snapshot restore FILE"
    : `no member answers. ${ONLY_IF_GONE}, name a snapshot: cell consensus recover FILE`;
  throw new CellError("FAILED_PRECONDITION", `recovering the store: ${found}`);
}
