/** The part of `cell data takeover` that chooses among the copies of `[cell.data]`. */
import { CellError, minorityWarning, MS, nameList, pollWithin, SECOND } from "../../lib/base/mod.ts";
import { ownerWarning } from "../../lib/deploy/consequences/mod.ts";
import { attribute } from "../../lib/deploy/rollout/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import {
  type AgentClient,
  answerOrWarning,
  connectToAgent,
  type DataSurvey,
  surveyData,
} from "../../lib/service/agent_client/mod.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { localTime } from "../options/time.ts";
import { findRestoredFiles, lastReceived, type RestoredFiles, restoredText } from "./restored_files.ts";

/**
 * How long `cell data takeover` waits for the service to start on the new node. It allows for the lease of the data's
 * previous owner to expire.
 */
const START_MS_MAX = 40 * SECOND;
const POLL_MS = 200 * MS;

/** A takeover that the user has not agreed to yet. */
export interface Takeover {
  readonly service: string;
  /** The name of the node that is to have the service. */
  readonly owner: string;
  readonly hasCopies: boolean;
  /** Whether the service has data that the node lacks altogether. */
  readonly lacksData: boolean;
  readonly consequences: string;
  run(): Promise<void>;
}

/** Chooses the copy of `from`, or else the most recent one. Throws FAILED_PRECONDITION if no takeover is needed. */
export async function planCopyTakeover(service: string, from: string | undefined): Promise<Takeover> {
  const survey = await chosenFirst(service, from);
  const chosen = survey.nodes[0]!;
  return {
    service,
    owner: chosen.node,
    hasCopies: true,
    lacksData: chosen.role === "none",
    consequences: consequencesOf(service, survey, await lastReceived(service, chosen)),
    run: () => takeOverCopy(service, from, chosen.nodeId),
  };
}

/** Whether a node owns the data, and has enough copies for writes. */
export function hasEnoughCopies({ nodes: [furthest] }: DataSurvey): boolean {
  const { copies = [], minCopies = Infinity } = furthest?.owned ?? {};
  return copies.filter(({ state }) => state === "owner" || state === "in sync").length >= minCopies;
}

async function takeOverCopy(service: string, from: string | undefined, agreedNodeId: string): Promise<void> {
  // Survey again: the copies may have changed while the user was deciding.
  const now = await chosenFirst(service, from);
  const { node, nodeId } = now.nodes[0]!;
  if (nodeId !== agreedNodeId) {
    throw new CellError("ABORTED", `${node} has the most recent copy by now. Nothing was changed`);
  }
  await using agent = await connectToAgent({ node: nodeId });
  const beganAt = new Date();
  await agent.takeOverData(
    service,
    Math.max(...now.nodes.map(({ epoch }) => epoch)),
    Math.max(...now.nodes.map(({ fence }) => fence)),
  );
  await attribute(printingContext(agent), { service });
  const owned = await untilOwned(agent, service);
  say(`${service}: ${node} owns the data`);
  if (mayBeBehindBackup(now)) say(backupAdvice(service, beganAt));
  // Only data with `stay_up` has a `failover`.
  if (owned?.failover !== undefined) await warnOfPrivateOwner(agent, service, now);
}

/** A survey whose first node is to take over. */
interface Choice extends DataSurvey {
  /** Set if a node has the files of `cell restore`, and the most recent copy is a follower's. */
  readonly restored?: RestoredFiles | undefined;
}

/** Surveys the copies, and puts the node that is to take over first. */
async function chosenFirst(service: string, from: string | undefined): Promise<Choice> {
  const survey = await surveyData(service);
  assertNeeded(service, survey);
  const withCopies = survey.nodes.filter(({ position }) => position !== null);
  if (from === undefined && new Set(withCopies.map(({ dataId }) => dataId)).size > 1) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `${nameList(withCopies.map(({ node }) => node))} have different data of ${service}. Choose one: --from NODE`,
    );
  }
  const restored = await findRestoredFiles(service, survey);
  const wanted = from ?? (restored?.order === "later" ? restored.node : undefined);
  const chosen = survey.nodes.find(({ node }) => node === (wanted ?? node));
  if (chosen === undefined) {
    throw new CellError(
      "NOT_FOUND",
      `no node ${from} answers. These do: ${nameList(survey.nodes.map(({ node }) => node))}`,
    );
  }
  return { ...survey, restored, nodes: [...new Set([chosen, ...survey.nodes])] };
}

function assertNeeded(service: string, survey: DataSurvey): void {
  const { nodes: [furthest], silent } = survey;
  if (hasEnoughCopies(survey)) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `${service} needs no takeover: ${furthest!.node} owns the data, and has enough copies for writes. ` +
        `To choose another owner, for example if that disk is full: cell move ${service} ${furthest!.node} NODE`,
    );
  }
  if (furthest === undefined) {
    throw new CellError("UNAVAILABLE", `no node reports on its copy: ${silent[0]?.reason ?? "none has the service"}`);
  }
}

/** The parts of a survey that say where the copies are. */
interface SurveyedCopies extends Pick<Choice, "silent" | "reach" | "restored"> {
  readonly nodes: readonly Pick<DataSurvey["nodes"][number], "node" | "role" | "hasBackup">[];
  readonly kept: { readonly copies?: readonly { readonly node: string; readonly isLive: boolean }[] | undefined };
}

/** Says what a takeover by the survey's first node may lose. */
export function consequencesOf(
  service: string,
  survey: SurveyedCopies,
  receivedAt: Date | undefined,
): string {
  const { kept, nodes, silent, reach, restored } = survey;
  const { node, role } = nodes[0]!;
  const mayRun = silent.map((one) => one.node);
  // A survey does not ask the nodes that were shut down.
  const shutDown = (kept.copies ?? []).filter((copy) => !copy.isLive && !mayRun.includes(copy.node)).map((copy) =>
    copy.node
  );
  const away = nameList([...mayRun, ...shutDown]);
  const source = role === "none"
    ? `${node} has no copy, so ${service} will start there WITHOUT ITS DATA. cell data restore can then bring a backup back.`
    : restored?.node === node
    ? `${service} will go on with the restored files on ${node}.`
    : role === "files"
    ? `${node} has no complete copy. ${service} will start with the files there, which may be old or damaged.`
    : `${service} will go on with the copy on ${node}.`;
  const minority = minorityWarning(reach);
  return [
    ...minority === undefined ? [] : [`${minority}. If they are, a takeover loses writes that were answered.`],
    ...restored === undefined ? [] : [restoredText(restored)],
    source,
    ...nodes.slice(1).filter((other) => other.role !== "none").map((other) =>
      `${other.node} (${other.role}) will set aside the files in which it differs.`
    ),
    ...silent.filter(({ isFailed }) => !isFailed).map(({ node, reason }) =>
      `${node} seems to run, and does not answer: ${reason}`
    ),
    ...silent.length + shutDown.length === 0 || role === "owner" ? [] : [
      receivedAt === undefined
        ? `${node} cannot tell which writes it lacks.`
        : `${node} last received changes at ${
          localTime(receivedAt)
        }. Writes from about then on may exist only on ${away}.`,
      `Writes that are only on ${away} will be lost. A node that returns sets them aside.`,
    ],
    ...silent.length === 0 || role === "owner" ? [] : [
      `Make sure that ${service} does not run on ${nameList(mayRun)}: two owners would both answer.`,
      "An owner that cannot be reached may go on until its first contact with these nodes. If it has further writes, " +
      "both histories are kept, and cell health --all fails until you have chosen one.",
    ],
    ...mayBeBehindBackup(survey)
      ? ["Its backup may have later writes. This command ends with the way to restore them."]
      : [],
    `Until another copy is in sync, new writes will be only on ${node}.`,
  ].join("\n");
}

/** Whether another owner may have backed up writes that a node lacks. */
function mayBeBehindBackup({ nodes, restored }: SurveyedCopies): boolean {
  const { node, role, hasBackup } = nodes[0]!;
  // Restoring the backup would then only discard writes.
  if (restored?.order === "later" && restored.node === node) return false;
  if (restored?.order === "earlier" && restored.follower === node) return false;
  return hasBackup === true && role !== "owner";
}

/** The new owner's files become the backup's newest state, so only a time leads to the former owner's last one. */
function backupAdvice(service: string, takeoverAt: Date): string {
  const at = `--at ${takeoverAt.toISOString().slice(0, 19)}Z`;
  return "The backup may have later writes of the former owner.\n" +
    `  To look at them:                     cell data pull ${service} NEW_FOLDER ${at}\n` +
    `  To replace the present data by them: cell data restore ${service} ${at}`;
}

/** A takeover chooses the owner for good, so the data never returns to the public node by itself. */
async function warnOfPrivateOwner(agent: AgentClient, service: string, { nodes }: DataSurvey): Promise<void> {
  const exposures = await answerOrWarning("which nodes are public", agent.nodeExposures(), (line) => warn([line]));
  // A move needs a target that answers.
  const answering = (exposures ?? []).filter(({ node }) => nodes.some((one) => one.node === node));
  const warning = ownerWarning(service, nodes[0]!.node, answering);
  if (warning !== undefined) warn([warning]);
}

/** Returns null for a stopped service, whose data has no owner. */
async function untilOwned(agent: AgentClient, service: string): Promise<OwnedDataStatus | null> {
  if ((await agent.kept(service))?.isStopped) {
    warn([`${service} is stopped. cell restart ${service} starts it`]);
    return null;
  }
  const status = await pollWithin(START_MS_MAX, () => agent.dataStatus(service), ({ role }) => role === "owner", {
    intervalMs: POLL_MS,
  });
  if (status.role === "owner") {
    warn(status.warnings);
    return status.owned;
  }
  throw new CellError(
    "DEADLINE_EXCEEDED",
    `the takeover is recorded, and ${service} has not started yet. cell status --all says why`,
  );
}
