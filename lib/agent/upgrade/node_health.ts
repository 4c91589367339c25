import { CellError, holdsWithin, MS, pollWithin, SECOND, toCellError } from "../../base/mod.ts";
import { NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import type { Finding } from "../../service/agent_api/mod.ts";
import { lineOf } from "../../service/findings/mod.ts";
import {
  type Baseline,
  blockingFindings,
  failingServices,
  HealthDeadline,
  lacksNodes,
  settingsObstacle,
} from "./health_rules.ts";
import { StoreMemberCheck } from "./store_member_check.ts";

/** How long to wait before an upgrade for services to start and network problems to clear. */
const SETTLE_MS_MAX = 15 * SECOND;
/** The timeout for the agent's answers during an upgrade. */
export const ANSWER_MS_MAX: number = 15 * SECOND;
const POLL_MS = 250 * MS;
/** The number of consecutive health checks that must pass. A new agent needs a moment to notice problems. */
const PASSES_MIN = 4;

/** A node's health before its upgrade. Afterwards it must be at least as healthy. */
export interface Condition extends Baseline {
  /** Whether the node saw another node. */
  readonly hasPeers: boolean;
  /** Whether the node ran a member of the Raft store that was connected to a leader. */
  readonly isInStore: boolean;
}

/** The pid of this home's agent; undefined if none runs. */
export function agentPid(): number | undefined {
  return ownerOf({ service: NUCLEUS, number: undefined })?.pid;
}

/**
 * Polls the node's health briefly, and returns it as the baseline for an upgrade. Throws FAILED_PRECONDITION if its
 * network has a problem, or if the next start will refuse a setting.
 */
export async function readCondition(): Promise<Condition> {
  await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
  const failing = new Set<string>();
  const seen = new Map<string, Finding>();
  const store = new StoreMemberCheck();
  let isInStore = false;
  let polls = 0;
  const look = async (): Promise<{ starting: { service: string }[]; problem: string | undefined }> => {
    const { services } = await agent.status();
    const instances = await agent.instances();
    const findings = await agent.findings();
    for (const service of failingServices(services, instances, findings)) failing.add(service);
    for (const finding of findings) seen.set(lineOf(finding), finding);
    isInStore ||= await store.problem(instances) === undefined;
    const starting = instances.filter(({ service, state }) => state === "starting" && !failing.has(service));
    return { starting, problem: await networkProblem(agent) };
  };
  const { starting, problem } = await pollWithin(
    SETTLE_MS_MAX,
    look,
    (last) => ++polls >= PASSES_MIN && last.starting.length === 0 && last.problem === undefined,
    { intervalMs: POLL_MS },
  );
  if (problem !== undefined) {
    const advice =
      "Repair that first (`cell doctor` on the node helps), or upgrade it by hand: see `cell help guide upgrading`";
    throw new CellError("FAILED_PRECONDITION", `the node's network has a problem: ${problem}\n${advice}`);
  }
  const findings = [...seen.values()];
  const obstacle = settingsObstacle(findings);
  if (obstacle !== undefined) throw new CellError("FAILED_PRECONDITION", obstacle);
  for (const { service } of starting) failing.add(service);
  return { failing: [...failing], findings, hasPeers: await seesPeers(agent), isInStore };
}

/**
 * Waits until the node is as healthy as `before`, and the agent that started at `replacedStartMs` is gone. Throws
 * FAILED_PRECONDITION with the last problem on timeout, or at once if the agent has exited.
 */
export async function untilHealthy(before: Condition, replacedStartMs?: number): Promise<void> {
  const deadline = new HealthDeadline(performance.now());
  const store = new StoreMemberCheck();
  let passes = 0;
  await holdsWithin(Infinity, async () => {
    if (agentPid() === undefined) throw new CellError("FAILED_PRECONDITION", "the agent has ended");
    const problem = await findProblem(before, store, deadline, replacedStartMs).catch((error) =>
      toCellError(error).message
    );
    passes = problem === undefined ? passes + 1 : 0;
    if (problem !== undefined && performance.now() > deadline.atMs) {
      throw new CellError("FAILED_PRECONDITION", `the node is not healthy: ${problem}`);
    }
    return passes >= PASSES_MIN;
  }, { intervalMs: POLL_MS });
}

async function findProblem(
  before: Condition,
  store: StoreMemberCheck,
  deadline: HealthDeadline,
  replacedStartMs: number | undefined,
): Promise<string | undefined> {
  await using agent = await connectToAgent({ timeoutMs: ANSWER_MS_MAX });
  if ((await agent.status()).startedAt.getTime() === replacedStartMs) {
    deadline.observeOldAgent(performance.now());
    return "the agent has not restarted";
  }
  const instances = await agent.instances();
  deadline.observe(instances, performance.now());
  if (before.hasPeers && !await seesPeers(agent)) return "it sees no other node";
  // Data that has come to this node meanwhile may ask for more copies than the cluster has nodes.
  const findings = (await agent.findings()).filter((one) => one.code !== "copies-missing" || !lacksNodes(one));
  const problems = blockingFindings(findings, before).map(lineOf);
  if (problems.length > 0) return problems.join("; ");
  const starting = instances.find(({ service, state }) => state === "starting" && !before.failing.includes(service));
  if (starting !== undefined) return `${starting.instance} is still starting`;
  return before.isInStore ? await store.problem(instances) : undefined;
}

async function networkProblem(agent: AgentClient): Promise<string | undefined> {
  const { state, problem } = (await agent.status()).network;
  return state === "left" ? undefined : problem ?? undefined;
}

async function seesPeers(agent: AgentClient): Promise<boolean> {
  return (await agent.members()).some(({ isSelf, state }) => !isSelf && state === "alive");
}
