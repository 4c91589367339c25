import type { InstanceStatus } from "../agent_api/mod.ts";
import { connectToAgent, keptAtOnce } from "../agent_client/mod.ts";
import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { listInstances } from "../discovery/mod.ts";
import { mergeProcesses, type RecentProcess } from "./service_processes.ts";
import { type ShownNodeStatus, shownNodeStatus } from "./shown_status.ts";

/** The timeout for the agent. After it the agent is shown as silent, and the processes are still listed. */
const AGENT_ANSWER_MS_MAX = 2 * SECOND;

/** The agent and the service processes of this machine at one moment. */
export interface Snapshot {
  /** The agent's state. "silent" means that it holds its name and does not answer. */
  agent: "running" | "absent" | "silent";
  /** The agent's error message, if it refused to answer because this process runs in a sandbox. */
  refusal?: string;
  /** The status of the agent and its services; null unless it runs. */
  node: ShownNodeStatus | null;
  /** The processes, sorted by service and number. */
  processes: RecentProcess[];
}

/** Asks every live instance, and the agent if there is one. */
export async function takeSnapshot(): Promise<Snapshot> {
  const [found, { statuses, ...answer }] = await Promise.all([
    listInstances(),
    answerWithin(askAgent(), AGENT_ANSWER_MS_MAX, () => SILENT),
  ]);
  return { ...answer, processes: mergeProcesses(found, statuses) };
}

interface AgentAnswer extends Pick<Snapshot, "agent" | "refusal" | "node"> {
  statuses: InstanceStatus[];
}

const SILENT: AgentAnswer = { agent: "silent", node: null, statuses: [] };
const ABSENT: AgentAnswer = { agent: "absent", node: null, statuses: [] };

async function askAgent(): Promise<AgentAnswer> {
  try {
    await using agent = await connectToAgent({ timeoutMs: AGENT_ANSWER_MS_MAX });
    const [node, statuses] = await Promise.all([agent.status(), agent.instances()]);
    return { agent: "running", node: await shownNodeStatus(node, () => keptAtOnce(agent)), statuses };
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    if (error.code === "PERMISSION_DENIED") return { ...SILENT, refusal: `${error.code}: ${error.message}` };
    // A non-retryable UNAVAILABLE means that no agent holds the name. Any other error comes from an agent that exists.
    return error.code === "UNAVAILABLE" && !error.retryable ? ABSENT : SILENT;
  }
}
