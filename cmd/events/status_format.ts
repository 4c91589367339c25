import type { DeadLetter } from "../../lib/service/agent_api/mod.ts";
import { jsonText } from "../../lib/base/mod.ts";
import { toJson } from "../../lib/schema/json/mod.ts";
import { unknownCodec } from "../../lib/schema/mod.ts";
import type { Style } from "../terminal/color.ts";
import { formatDuration } from "../options/duration.ts";
import { leftColumns, table, titledTable } from "../terminal/table.ts";
import { onOneLine } from "../terminal/escape_controls.ts";
import type { ExplainedStatus } from "./backlog_reasons.ts";

/** The maximum length of an error in a table. `cell events dead ID` shows all of it. */
const ERROR_LENGTH_MAX = 80;

/**
 * Formats a line for each handler, and for each event without a handler. Each figure is labelled, so that a line can be
 * grepped.
 */
export function statusLines(handlers: readonly ExplainedStatus[], unhandled: readonly string[]): string[] {
  const rows = handlers.map(({ event, handler, waiting, dead, running, oldestMs, reason }) => [
    event,
    handler,
    `waiting ${waiting}`,
    `dead ${dead}`,
    `running ${running}`,
    `oldest ${oldestMs === null ? "-" : formatDuration(oldestMs)}`,
    ...reason === null ? [] : [reason],
  ]);
  return table(leftColumns(["", "", "", "", "", "", ""]), [...rows, ...unhandled.map((event) => [event, "no handler"])])
    .slice(1);
}

/** The table of dead letters. */
export function deadLines(letters: readonly DeadLetter[], nowMs: number, style: Style): string[] {
  const rows = letters.map(({ id, event, handler, attempts, diedAt, code, error }) => {
    const text = `${code}: ${error}`;
    const cut = text.length > ERROR_LENGTH_MAX ? `${text.slice(0, ERROR_LENGTH_MAX - 3)}...` : text;
    return [id, event, handler, String(attempts), `${formatDuration(Math.max(0, nowMs - diedAt.getTime()))} ago`, cut];
  });
  return titledTable(leftColumns(["ID", "EVENT", "HANDLER", "ATTEMPTS", "DIED", "ERROR"]), rows, style);
}

/** Formats all fields of a dead letter. */
export function letterLines(letter: DeadLetter): string[] {
  const { id, event, handler, node, publishedAt, diedAt, attempts, code, error, value } = letterJson(letter);
  const fields = { id, event, handler, node, published: publishedAt, died: diedAt, attempts };
  return Object.entries({ ...fields, error: `${code}: ${error}`, value: jsonText(value ?? null) })
    .map(([name, text]) => `${name.padEnd(11)}${onOneLine(String(text))}`);
}

/** A dead letter for `--json`. It has the event's `value` if the agent sent it. */
export function letterJson({ payload, publishedAt, diedAt, ...letter }: DeadLetter) {
  const value = payload === null ? undefined : unknownCodec("event").decode(payload, 0, payload.length);
  return {
    ...letter,
    publishedAt: publishedAt.toISOString(),
    diedAt: diedAt.toISOString(),
    ...(payload !== null && { value: toJson(value, { kind: "unknown" }, {}) }),
  };
}
