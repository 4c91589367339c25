/**
 * Describes a node's own service, such as a role, as a service that is pinned to that node. The code that follows,
 * rolls back and prints a release therefore knows one kind of service.
 */
import { CellError, didYouMean } from "../../base/mod.ts";
import type { DeployAnswer, HolderState, KeepAnswer, KeptService } from "../../service/agent_api/mod.ts";
import { type AgentClient, assertMayName, keptNames, sayingWhere } from "../../service/agent_client/mod.ts";
import type { Context } from "../model/mod.ts";
import { followProgress } from "./follow_progress.ts";

const HOLDER_STATES = {
  up: "up",
  idle: "up",
  stopped: "stopped",
  starting: "starting",
  degraded: "failed",
  down: "failed",
} as const satisfies Record<string, HolderState>;

/** Whether a service is a node's own, so that `cell status --all` does not list it. */
export function isOwn({ isPinned, byHand }: KeptService): boolean {
  return isPinned === true && byHand.length > 0;
}

/** Converts a node's answer to a deploy. A node's releases have their numbers as ids. */
export function ownAnswer({ sandboxWarnings = [], ...answer }: DeployAnswer): KeepAnswer {
  const warnings = sandboxWarnings.map((line) => `${answer.service}: ${line}`);
  return { ...answer, id: String(answer.release), again: null, warnings };
}

/** Returns the cluster's service of this name, or else the one that the agent's node has as its own, or null. */
export async function findService(agent: AgentClient, name: string): Promise<KeptService | null> {
  return await agent.kept(name) ?? await describeOwn(agent, name);
}

/**
 * Returns a service with all its remembered releases. Throws like `assertMayName`, and NOT_FOUND with similar names or
 * the nodes that have the service.
 */
export async function requireService(agent: AgentClient, name: string, on: string | undefined): Promise<KeptService> {
  const found = await findService(agent, name);
  assertMayName(found, on);
  if (found !== null && !isOwn(found)) return found;
  const releases = await agent.releases(name);
  if (found !== null && releases.length > 0) return { ...found, releases };
  return await sayingWhere(name, on, async () => {
    const { node, services } = await agent.status();
    const names = [...services.map((one) => one.name), ...await keptNames(agent)].filter((one) => one !== name);
    const text = found === null
      ? `no service named ${name} is deployed.${didYouMean(name, names)}`
      : `the cluster's records of ${name} do not count on ${node}. Deploy it again.`;
    throw new CellError("NOT_FOUND", text);
  });
}

/** Follows a release of a node's own service unless it `isDetached`. Returns the result, or null after a removal. */
export async function followOwn(
  context: Context,
  { service, release, action }: KeepAnswer,
  isDetached: boolean,
): Promise<KeptService | null> {
  const reason = isDetached ? null : await followProgress(context, service).then(() => null, (error: unknown) => {
    if (!(error instanceof CellError) || error.code !== "ABORTED") throw error;
    return error.message.replace(`${service}: `, "");
  });
  const own = await describeOwn(context.agent, service, release);
  if (own === null) return null;
  const holder = own.holders[0]!;
  // After a command that has changed nothing, the agent repeats the failure of an earlier release.
  if (reason === null || (action === "unchanged" && holder.state !== "failed")) return own;
  if (own.release !== release) return { ...own, undone: { release, node: holder.node, reason } };
  return { ...own, holders: [{ ...holder, state: "failed", reason }] };
}

/** Lists only the releases that run. If `current` is among them it comes first, and otherwise the newest does. */
async function describeOwn(agent: AgentClient, name: string, current?: number): Promise<KeptService | null> {
  const { node, services } = await agent.status();
  const status = services.find((one) => one.name === name);
  if (status === undefined) return null;
  const [{ nodeId }, gapMs] = await Promise.all([agent.cluster(), agent.gap(name)]);
  const { replicas, up, reason, minReplicas, maxReplicas, hasOnlyData: hasData = false } = status;
  const first = status.releases.find(({ number }) => number === current) ?? status.releases.at(-1)!;
  const others = status.releases.filter((one) => one !== first && one.role === "active").reverse();
  const state = HOLDER_STATES[status.state];
  const wanted = state === "up" || state === "stopped" ? up : Math.max(replicas, 1);
  const release = first.number;
  return {
    name,
    isPinned: true,
    ...gapMs !== null && { gapMs: Math.round(gapMs) },
    ...{ keep: replicas, spread: "node", where: [], replaceAfterMs: null, minReplicas, maxReplicas, wanted, up },
    isStopped: state === "stopped",
    release,
    isRollingOut: first.role === "candidate",
    releases: [first, ...others].map((one) => ({ ...one, id: String(one.number), again: null })),
    oldSpecies: others.map(({ species, number }) => ({ species, release: number })),
    holders: [{ node, nodeId, state, reason, wanted, up, release, hasData, isTakenOver: false, replacedInMs: null }],
    byHand: [node],
    ...{ undone: null, unfit: [], conflicts: [], notes: [] },
    problems: state === "failed" ? [`it is ${status.state}${reason ? `: ${reason}` : ""}. See cell logs ${name}`] : [],
  };
}
