import type { LogBatch, LogRow } from "../overview_types.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { controlsHeading, timeView } from "./card_parts.ts";
import { countText } from "./number_format.ts";
import type { LogState, PageState } from "./page_state.ts";

/** The maximum number of lines on the page. `cell logs` has the older ones. */
const LINES_MAX = 500;
/** The service name of the agents' own logs. */
export const NUCLEUS = "nucleus";

let linesMade = 0;

/** Returns the log state with a batch of lines added. */
export function withBatch(logs: LogState, { rows, skipped, unfollowed }: LogBatch): LogState {
  const added = rows.map((row) => ({ time: row.time, shape: lineView(row) }));
  const lines = [...logs.lines, ...added].sort((a, b) => a.time - b.time).slice(-LINES_MAX);
  return { ...logs, lines, skipped: logs.skipped + skipped, unfollowed, outage: undefined };
}

/** Renders the log panel: its controls and lines. */
export function logView({ logs, selected, overview }: PageState): Child {
  const { lines, match, isPaused, skipped, unfollowed, outage } = logs;
  const names = new Set([
    ...overview!.services.map(({ name }) => name),
    NUCLEUS,
    ...(selected === undefined ? [] : [selected]),
  ]);
  const notes = [
    outage?.message,
    skipped > 0 && `${countText(skipped, "line")} came too fast to be shown. A filter finds them.`,
    unfollowed > 0 && `${countText(unfollowed, "log")} left out. Select a service to see its own.`,
  ];
  return [
    controlsHeading(
      "Logs",
      h(
        "select",
        { id: "log-service", "aria-label": "Service" },
        h("option", { value: "" }, "All services"),
        [...names].map((name) => h("option", { key: name, value: name }, name)),
      ),
      h("input", {
        id: "log-match",
        type: "search",
        maxlength: 200,
        placeholder: "Filter: words, -word, stderr",
        "aria-label": "Filter",
        "aria-keyshortcuts": "/",
        autocapitalize: "off",
        spellcheck: "false",
      }),
      h("button", { id: "log-pause", "aria-pressed": String(isPaused) }, isPaused ? "Resume" : "Pause"),
    ),
    h(
      "div",
      { key: "lines", id: "log-lines", tabindex: 0, role: "log", "aria-live": "off", "aria-label": "Log lines" },
      lines.length === 0
        ? h("p", { class: "empty" }, match === "" ? "No lines yet. Deployed services have logs." : "No line matches.")
        : lines.map(({ shape }) => shape),
    ),
    notes.map((note) => note && h("p", { class: "note" }, note)),
  ];
}

function lineView({ time, node, instance, stream, text }: LogRow): Shape {
  return h(
    "div",
    { key: linesMade++, class: `line ${stream}` },
    timeView(time),
    " ",
    h("span", { class: "origin" }, `${node} ${instance}`),
    " ",
    h("span", { class: "text" }, text),
  );
}
