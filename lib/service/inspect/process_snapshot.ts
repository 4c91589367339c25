import type { InstanceStatus, NodeStatus } from "../agent_api/mod.ts";
import { connectToAgent } from "../agent_client/mod.ts";
import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { listInstances } from "../discovery/mod.ts";
import type { RecentProcess } from "./recent_activity.ts";
import { mergeProcesses } from "./service_processes.ts";

/** An agent that takes longer is shown as silent; what runs is listed without it. */
const AGENT_ANSWER_MS_MAX = 2 * SECOND;

/** What runs on this machine at one moment. */
export interface Snapshot {
  /** "silent": it holds its name and does not answer. */
  agent: "running" | "absent" | "silent";
  /** The words of an agent that is silent only to this process, which runs in a sandbox. */
  refusal?: string;
  /** What the agent says of itself and its services; null unless it runs. */
  node: NodeStatus | null;
  /** Sorted by service and number. */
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
    return { agent: "running", node, statuses };
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    if (error.code === "PERMISSION_DENIED") return { ...SILENT, refusal: `${error.code}: ${error.message}` };
    // Nobody holds the name, as opposed to somebody who does not answer, or answers something else.
    return error.code === "UNAVAILABLE" && !error.retryable ? ABSENT : SILENT;
  }
}
