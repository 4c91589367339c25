import type { RunView, StepView } from "../../lib/service/agent_api/mod.ts";
import { formatDuration } from "../options/duration.ts";
import type { Style } from "../terminal/color.ts";
import { cutToWidth, onOneLine } from "../terminal/escape_controls.ts";
import { styleState } from "../terminal/state_color.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";

/** The width of an error in the list of runs. A key's runs show it whole. */
const NOTE_WIDTH_MAX = 60;

/** A table with a row for each run. */
export function runTable(runs: readonly RunView[], nowMs: number, style: Style): string[] {
  const columns: ItemColumn<RunView>[] = [
    { title: "KEY", align: "left", cell: ({ key }) => key },
    { title: "WORKFLOW", align: "left", cell: ({ workflow }) => workflow },
    { title: "STATE", align: "left", cell: ({ state }) => styleState(state, style) },
    { title: "AGE", align: "right", cell: ({ startedAtMs }) => between(startedAtMs, nowMs) },
    { title: "STEP", align: "left", cell: ({ step }) => step ?? "-" },
    { title: "NOTE", align: "left", cell: (run) => cutToWidth(noteOf(run, nowMs), NOTE_WIDTH_MAX) },
  ];
  return itemTable(columns, runs, style);
}

/** One run, and a table of its steps. */
export function runLines(run: RunView, nowMs: number, style: Style): string[] {
  const { workflow, key, state, startedAtMs, endedAtMs, steps = [] } = run;
  const columns: ItemColumn<StepView>[] = [
    { title: "STEP", align: "left", cell: ({ name }) => name },
    { title: "STATE", align: "left", cell: (step) => styleState(step.state, style) },
    { title: "ATTEMPTS", align: "right", cell: ({ attempts }) => attempts === 0 ? "-" : String(attempts) },
    { title: "BEGAN", align: "right", cell: (step) => `+${between(startedAtMs, step.startedAtMs)}` },
    { title: "TOOK", align: "right", cell: (step) => between(step.startedAtMs, step.endedAtMs ?? endedAtMs ?? nowMs) },
    { title: "NOTE", align: "left", cell: (step) => noteOf(step, nowMs) },
  ];
  const note = noteOf(run, nowMs);
  return [
    onOneLine(`${workflow} ${key}: ${styleState(state, style)}, started ${between(startedAtMs, nowMs)} ago`),
    ...note === "" ? [] : [onOneLine(note)],
    ...steps.length === 0 ? [] : itemTable(columns, steps, style),
  ];
}

function noteOf({ state, dueAtMs, error }: RunView | StepView, nowMs: number): string {
  const due = state === "waiting" && dueAtMs !== null && `due in ${between(nowMs, dueAtMs)}`;
  return [due, error].filter(Boolean).join(", ");
}

/** The clocks of two nodes may differ, so a duration is at least 0. */
function between(fromMs: number, toMs: number): string {
  return formatDuration(Math.max(0, toMs - fromMs));
}
