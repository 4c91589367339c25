import type { LogLine } from "../../../lib/host/logs/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { agentQuery, type LogSelection } from "./log_selection.ts";

/** Yields an agent's log lines until `signal` aborts. */
export async function* agentLines(
  agent: AgentClient,
  { request, ...selection }: LogSelection,
  signal?: AbortSignal,
): AsyncGenerator<LogLine, void, void> {
  const query = agentQuery(selection);
  const lines = request === undefined ? agent.logsWithRequests(query) : agent.requestLines(query.service, request);
  signal?.addEventListener("abort", () => void lines.return());
  yield* lines;
}
