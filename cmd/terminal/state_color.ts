import type { Style } from "./color.ts";

/** The colour of each state of services, processes, nodes and runs. */
const COLORS = {
  up: "green",
  alive: "green",
  starting: "cyan",
  draining: "cyan",
  degraded: "yellow",
  suspect: "yellow",
  silent: "yellow",
  down: "red",
  "crash-looping": "red",
  failed: "red",
  waiting: "yellow",
  running: "cyan",
  done: "green",
  cancelled: "dim",
  standby: "dim",
  idle: "dim",
  stopped: "dim",
  left: "dim",
} as const satisfies Record<string, keyof Style>;

/** Formats a state for a table, in its colour. */
export function styleState(state: keyof typeof COLORS, style: Style): string {
  return style[COLORS[state]](state === "silent" ? "no answer" : state);
}
