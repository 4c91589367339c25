import type { NodeStatus } from "../agent_api/mod.ts";
import { CellError, SECOND } from "../../base/mod.ts";
import { type AgentClient, connectToAgent, type ConnectToAgentOptions } from "./connect_to_agent.ts";

/** The time after which an agent counts as hung. Even with hundreds of services it answers within milliseconds. */
const STATUS_MS_MAX = 10 * SECOND;

type Question<T> = (agent: AgentClient) => Promise<T>;

/** Connects to an agent for one question. Throws like `connectToAgent`. */
export async function withAgent<T>(ask: Question<T>, options?: ConnectToAgentOptions): Promise<T> {
  await using agent = await connectToAgent(options);
  return await ask(agent);
}

/** Like `withAgent`, but returns undefined if no agent runs. */
export function ifAgentRuns<T>(ask: Question<T>, options?: ConnectToAgentOptions): Promise<T | undefined> {
  return withAgent(ask, options).catch((error: unknown) => isAbsent(error) ? undefined : Promise.reject(error));
}

/** The status of the agent, here or on another node, or undefined when none runs. */
export function runningAgent(node?: string): Promise<NodeStatus | undefined> {
  return ifAgentRuns((agent) => agent.status(), { timeoutMs: STATUS_MS_MAX, node });
}

/** Whether an error of `connectToAgent` means that no agent runs. */
export function isAbsent(error: unknown): boolean {
  return error instanceof CellError && error.code === "UNAVAILABLE" && !error.retryable;
}

/** Asks this home's agent a question that a command can do without. Returns undefined if that fails with a CellError. */
export function tryAgent<T>(timeoutMs: number, ask: Question<T>): Promise<T | undefined> {
  return withAgent(ask, { timeoutMs }).catch((error) => error instanceof CellError ? undefined : Promise.reject(error));
}
