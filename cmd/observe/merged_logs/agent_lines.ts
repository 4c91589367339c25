import { CellError } from "../../../lib/base/mod.ts";
import type { LogLine } from "../../../lib/host/logs/mod.ts";
import { type AgentClient, isTooOld } from "../../../lib/service/agent_client/mod.ts";
import { agentQuery, type LogSelection } from "./log_selection.ts";

/**
 * Yields an agent's log lines until `signal` aborts. An older agent gives them without the ids of their requests, and a
 * search for a request fails there with UNIMPLEMENTED.
 */
export async function* agentLines(
  agent: AgentClient,
  { request, ...selection }: LogSelection,
  signal?: AbortSignal,
): AsyncGenerator<LogLine, void, void> {
  const query = agentQuery(selection);
  let lines = request === undefined ? agent.logsWithRequests(query) : agent.requestLines(query.service, request);
  signal?.addEventListener("abort", () => void lines.return());
  try {
    yield* lines;
  } catch (error) {
    if (!isTooOld(error)) throw error;
    if (request !== undefined) throw new CellError("UNIMPLEMENTED", "its version of Cell has no request ids");
    lines = agent.logs(query);
    if (!signal?.aborted) yield* lines;
  }
}
