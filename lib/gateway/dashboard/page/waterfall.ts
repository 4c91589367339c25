import type { Interval, Trace, TraceRow } from "../trace_types.ts";
import { microsText } from "./number_format.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";

const INDENTS_MAX = 8;
/** The narrowest bar, in percent. */
const WIDTH_MIN = 0.6;

/** Renders the label of a trace's step: its service, its name and, if it failed, its error code. */
export function stepName({ kind, service, name, code }: Pick<TraceRow, "kind" | "service" | "name" | "code">): Shape {
  const what = kind === "publish" ? `publishes ${name}` : kind === "event" ? `${name} (event)` : name;
  return h("span", { class: "step-name" }, h("b", {}, service), ` ${what}`, code !== "OK" && [" ", h("em", {}, code)]);
}

/** Draws the steps of a trace as bars on a shared time axis. */
export function waterfall({ rows, isCut }: Trace): Child {
  const endMs = (interval: Interval | null): number => interval === null ? 0 : interval.offsetMs + interval.durationMs;
  const wholeMs = Math.max(0.001, ...rows.flatMap((row) => [endMs(row), endMs(row.work)]));
  const text = (ms: number): string => ms === 0 ? "0" : microsText(ms * 1000);
  const bar = (name: string, interval: Interval): Shape => barView(name, interval, wholeMs);
  const step = (row: TraceRow): Shape => {
    const { depth, kind, code, message, work, waits } = row;
    const waitedMs = waits.reduce((sum, { durationMs }) => sum + durationMs, 0);
    const notes = [
      waits.length > 0 && `waited ${text(waitedMs)} for an instance`,
      work && `${work.instance} on ${work.node}`,
    ];
    const times = `starts at ${text(row.offsetMs)}${work ? `, ${text(work.durationMs)} in the service` : ""}`;
    return h(
      "li",
      { class: `step ${code === "OK" ? kind : "failed"}`, "aria-level": depth + 1 },
      h(
        "div",
        { class: "step-label" },
        Array.from({ length: Math.min(depth, INDENTS_MAX) }, () => h("i")),
        h("div", {}, stepName(row), h("span", { class: "note" }, notes.filter(Boolean).join(" · "))),
      ),
      h(
        "svg",
        { role: "img" },
        h("title", {}, times),
        bar("wait", row),
        waits.map((wait) => bar("away", wait)),
        work && bar("work", work),
      ),
      h("span", { class: "time" }, text(row.durationMs)),
      message !== null && h("p", { class: "step-message" }, message),
    );
  };
  return [
    axisView(wholeMs, text),
    h("ul", {}, rows.map(step)),
    h(
      "p",
      { class: "note" },
      isCut && `Only the first ${rows.length} steps are shown. `,
      "Solid: time in the service. Pale: the rest of its caller's wait. Dashed: waiting for an instance.",
    ),
  ];
}

/** Draws an interval on an axis of `wholeMs`. `name` is its class. */
export function barView(name: string, { offsetMs, durationMs }: Interval, wholeMs: number): Shape {
  const width = Math.max(WIDTH_MIN, 100 * durationMs / wholeMs);
  return h("rect", {
    class: name,
    x: `${Math.min(100 * offsetMs / wholeMs, 100 - width)}%`,
    width: `${width}%`,
    height: "100%",
    rx: 2,
  });
}

/** Draws the time axis above the bars. */
export function axisView(wholeMs: number, text: (ms: number) => string): Shape {
  return h(
    "div",
    { class: "step", "aria-hidden": "true" },
    h("div", { class: "ticks note" }, [0, 0.5, 1].map((share) => h("span", {}, text(share * wholeMs)))),
  );
}
