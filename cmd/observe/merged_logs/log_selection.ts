import { isCutNote, type LineConditions, LineFilter, type LogLine } from "../../../lib/host/logs/mod.ts";
import type { LogQuery } from "../../../lib/service/agent_api/mod.ts";

/** The lines that `cell logs` shows. `request` excludes `follow` and `instance`. */
export interface LogSelection extends LogQuery, Omit<LineConditions, "words"> {
  /** Omits later lines. It excludes `follow`. */
  readonly until?: Date;
}

/**
 * Returns the test for the lines of an agent that cannot search. The note about omitted lines passes, since they may be
 * wanted.
 */
export function isSelected(selection: LogSelection): (line: LogLine) => boolean {
  const { since, until } = selection;
  const filter = new LineFilter(selection);
  return (line) =>
    isCutNote(line) || (line.time >= (since ?? line.time) && line.time <= (until ?? line.time) && filter.passes(line));
}
