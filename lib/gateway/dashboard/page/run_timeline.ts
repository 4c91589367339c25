import type { RunView, StepView } from "../run_types.ts";
import { timeView } from "./card_parts.ts";
import { countText, durationText, microsText } from "./number_format.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { axisView, barView } from "./waterfall.ts";

/** Longer durations are shown in minutes, hours and days. */
const PRECISE_MS_MAX = 120_000;

/** Draws the steps of a run as bars, from its start to its end or to `nowMs`. */
export function runTimeline(run: RunView, nowMs: number): Shape {
  const { workflow, key, state, startedAtMs, endedAtMs, error, steps = [] } = run;
  const endMs = Math.max(endedAtMs ?? nowMs, ...steps.map((step) => step.endedAtMs ?? step.startedAtMs));
  const wholeMs = Math.max(1, endMs - startedAtMs);
  const stepView = (step: StepView): Shape => {
    const offsetMs = Math.max(0, step.startedAtMs - startedAtMs);
    const durationMs = Math.max(0, (step.endedAtMs ?? endMs) - step.startedAtMs);
    const isPause = /^(sleep|wait) /.test(step.name);
    return h(
      "li",
      { class: `step ${step.state}` },
      h(
        "div",
        { class: "step-label" },
        h("div", {}, h("span", { class: "step-name" }, step.name), h("span", { class: "note" }, notesOf(step))),
      ),
      h(
        "svg",
        { role: "img" },
        h("title", {}, `starts at ${timeText(offsetMs)}`),
        barView(isPause ? "wait" : "work", { offsetMs, durationMs }, wholeMs),
      ),
      h("span", { class: "time" }, timeText(durationMs)),
    );
  };
  return h(
    "div",
    { key: workflow },
    h("p", {}, h("b", {}, key), ` ${workflow} `, h("span", { class: `run-state ${state}` }, state)),
    error !== null && h("p", { class: "run-error" }, error),
    axisView(wholeMs, timeText),
    h("ul", {}, steps.map(stepView)),
    h("p", { class: "note" }, "Solid: a step with all its attempts. Pale: a sleep, or the wait for a signal."),
  );
}

function notesOf({ state, attempts, dueAtMs, error }: StepView): Child {
  return [
    state,
    state === "waiting" && dueAtMs !== null && [" until ", timeView(dueAtMs)],
    attempts > 1 && ` · ${countText(attempts, "attempt")}`,
    error !== null && ` · ${error}`,
  ];
}

function timeText(ms: number): string {
  return ms === 0 ? "0" : ms < PRECISE_MS_MAX ? microsText(ms * 1000) : durationText(ms);
}
