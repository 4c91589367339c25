import { isCutNote, LINES_MAX, type LogLine } from "../../../lib/host/logs/mod.ts";
import type { LogQuery } from "../../../lib/service/agent_api/mod.ts";

/** The lines that `cell logs` shows. An agent's `LogQuery` has no end, so the command applies `untilMs` itself. */
export interface LogSelection extends LogQuery {
  /** Omits later lines. It excludes `follow`. */
  readonly untilMs?: number;
  /** Only the lines of the HTTP request with this id. It excludes `follow` and `instance`. */
  readonly request?: string;
}

/** Returns the query for an agent. With an end, the wanted lines may be anywhere in its longest listing. */
export function agentQuery({ untilMs, ...query }: LogSelection): LogQuery {
  return untilMs === undefined ? query : { ...query, last: LINES_MAX };
}

/** Whether a line of an agent's answer is selected. The note about omitted lines stays, since they may be wanted. */
export function isSelected(line: LogLine, { since, untilMs = Infinity, request }: LogSelection): boolean {
  // The search for a request has no beginning either.
  if (request !== undefined && since !== undefined && line.time < since) return false;
  return line.time.getTime() <= untilMs || isCutNote(line);
}
