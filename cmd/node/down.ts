import { identityOf, type ProcessIdentity } from "../../lib/host/sys/mod.ts";
import { type AgentClient, connectToAgent, isAbsent } from "../../lib/service/agent_client/mod.ts";
import {
  abridged,
  answerWithin,
  CellError,
  counted,
  LEAVE_ANSWERS_MS,
  pollWithin,
  SECOND,
  stopBudget,
  succeeds,
} from "../../lib/base/mod.ts";
import { type NameOwner, nameOwners, NUCLEUS } from "../../lib/host/home/mod.ts";
import { isRunning, longestDrainMs } from "../../lib/agent/process/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { keptOrWarn } from "../data/kept_or_warn.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { stayingEvents } from "../events/departing_node.ts";
import { onlyDataWarnings } from "./absence_warnings.ts";
import { printJson } from "../terminal/stdout.ts";

/** The timeout for asking the agent which data stays on its node. */
const ASK_MS_MAX = 5 * SECOND;
/** The maximum number of services that a message lists. */
const LISTED_MAX = 8;

/** `cell down` */
export function command(): AnyCommand {
  return createCommand("down", {
    description: "Stop all deployed services, and then the agent. Instances finish their calls first. " +
      "The next `cell up` starts the services again.",
    examples: [
      ["cell down", "returns when everything has ended"],
      ["cell stop hello", "one service only"],
    ],
    notes: "Services under `cell run` keep running. It is no error if no agent runs.",
  })
    .option("--json", "print { drained }, the instances that ran")
    .action(async ({ json }) => {
      const drained = await stopNode();
      if (json) await printJson({ drained: drained.map(({ instance }) => instance) });
    });
}

/** Stops the deployed instances and the agent. Returns the instances. */
export async function stopNode(): Promise<NameOwner[]> {
  const limitMs = LEAVE_ANSWERS_MS + stopBudget(longestDrainMs()).nodeMs;
  const agent = await connectOrAbsent(limitMs);
  const deployed = deployedOwners();
  if (agent === undefined) {
    await endOrphans(deployed, limitMs);
    return deployed;
  }
  if (deployed.length > 0) say(`draining ${listed(deployed)}`);
  await using _ = agent;
  const hold = (): NameOwner[] =>
    nameOwners().filter(({ service, number }) => number !== undefined || service === NUCLEUS);
  const staying = await Promise.all([stayingEvents(agent, "this node"), stayingData(agent)]);
  const ending = processesOf(hold());
  await shutDown(agent);
  await untilGone(ending, hold, limitMs);
  say(`nucleus is down${deployed.length === 0 ? "" : `, ${counted(deployed.length, "instance")} drained`}`);
  warn(staying.flat());
  return deployed;
}

/**
 * Returns warnings about data that exists only on this node. If the agent does not answer, `down` continues without
 * them.
 */
async function stayingData(agent: AgentClient): Promise<string[]> {
  const members = await answerWithin(agent.members().catch(() => []), ASK_MS_MAX) ?? [];
  const self = members.find(({ isSelf }) => isSelf);
  if (self === undefined || members.length < 2) return [];
  return onlyDataWarnings(await keptOrWarn(agent, ASK_MS_MAX), self.id);
}

async function connectOrAbsent(timeoutMs: number): Promise<AgentClient | undefined> {
  try {
    return await connectToAgent({ timeoutMs, acceptsAnyVersion: true });
  } catch (error) {
    if (isAbsent(error)) return undefined;
    throw error;
  }
}

/** Asks the agent to shut down. The agent may exit before it has sent its answer. */
async function shutDown(agent: AgentClient): Promise<void> {
  try {
    await agent.shutdown();
  } catch (error) {
    if (!(error instanceof CellError) || error.code !== "UNAVAILABLE") throw error;
  }
}

/** Stops the instances whose agent has died. They drain on SIGTERM, as they would with an agent. */
async function endOrphans(instances: readonly NameOwner[], limitMs: number): Promise<void> {
  if (instances.length === 0) return say("the agent is not running, nor is any deployed service");
  say(`the agent is not running; draining its remaining instances: ${listed(instances)}`);
  const ending = processesOf(instances);
  // A process may have exited already.
  for (const { pid } of instances) if (pid !== undefined) succeeds(() => process.kill(pid, "SIGTERM"));
  await untilGone(ending, deployedOwners, limitMs);
  say(`${counted(instances.length, "instance")} drained`);
}

/** A process that is being stopped, and the service name that it owns. */
interface Ending extends ProcessIdentity {
  readonly owner: NameOwner;
}

function processesOf(named: readonly NameOwner[]): Ending[] {
  return named.flatMap((owner) => owner.pid === undefined ? [] : [{ owner, ...identityOf(owner.pid) }]);
}

/**
 * Waits until all names are released and all processes have exited, and shows how many remain. A process releases its
 * name first, and exits once it has answered its calls.
 */
async function untilGone(ending: readonly Ending[], hold: () => NameOwner[], limitMs: number): Promise<void> {
  const line = new ProgressLine();
  const left = (): NameOwner[] => {
    const held = hold();
    const nameless = ending.filter(isRunning).map(({ owner }) => owner)
      .filter(({ instance }) => held.every((other) => other.instance !== instance));
    return [...held, ...nameless];
  };
  const remaining = await pollWithin(limitMs, left, (owners) => {
    if (owners.length === 0) return true;
    const instances = owners.filter(({ service }) => service !== NUCLEUS).length;
    line.update(instances > 0 ? `draining, ${counted(instances, "instance")} left` : "waiting for the agent to end");
    return false;
  });
  line.clear();
  if (remaining.length === 0) return;
  const pids = abridged(remaining.map(({ instance, pid }) => `${instance} (pid ${pid ?? "unknown"})`), LISTED_MAX);
  throw new CellError(
    "DEADLINE_EXCEEDED",
    `stopping: ${pids.join(", ")} did not end within ${limitMs / SECOND} s; \`kill -9 PID\` ends what hangs`,
  );
}

function deployedOwners(): NameOwner[] {
  return nameOwners().filter(({ number }) => number !== undefined);
}

/** Lists instances by service: `hello (3 instances), shop (1 instance)`. */
function listed(instances: readonly NameOwner[]): string {
  const counts = Map.groupBy(instances, ({ service }) => service);
  const names = [...counts].map(([service, group]) => `${service} (${counted(group.length, "instance")})`);
  return abridged(names, LISTED_MAX).join(", ");
}
