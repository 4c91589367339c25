import type { NodeStatus } from "../agent_api/mod.ts";
import { CellError, SECOND } from "../../base/mod.ts";
import { type AgentClient, connectToAgent } from "./connect_to_agent.ts";

/** The time after which an agent counts as hung. Even with hundreds of services it answers within milliseconds. */
const STATUS_MS_MAX = 10 * SECOND;

/** The status of the agent, here or on another node, or undefined when none runs. */
export async function runningAgent(node?: string): Promise<NodeStatus | undefined> {
  try {
    await using agent = await connectToAgent({ timeoutMs: STATUS_MS_MAX, node });
    return await agent.status();
  } catch (error) {
    if (isAbsent(error)) return undefined;
    throw error;
  }
}

/** Whether an error of `connectToAgent` means that no agent runs. */
export function isAbsent(error: unknown): boolean {
  return error instanceof CellError && error.code === "UNAVAILABLE" && !error.retryable;
}

/** Asks this home's agent a question that a command can do without. Returns undefined if that fails with a CellError. */
export async function tryAgent<T>(timeoutMs: number, ask: (agent: AgentClient) => Promise<T>): Promise<T | undefined> {
  try {
    await using agent = await connectToAgent({ timeoutMs });
    return await ask(agent);
  } catch (error) {
    if (error instanceof CellError) return undefined;
    throw error;
  }
}
