import { durationText } from "./number_format.ts";
import type { PageState } from "./page_state.ts";
import type { GraphMark } from "./sparkline.ts";

/** The minimum number of steps that a graph spans, even if the gateway has just started. */
const STEPS_MIN = 12;

/** The period that the graphs of one card cover. */
export interface TimeAxis {
  readonly steps: number;
  /** The period in words, to follow "the last". */
  readonly span: string;
  /** The age of the values under the pointer; 0 without a pointer. */
  readonly agoMs: number;
  /** The deploys and rollbacks of a service within the period. */
  marksOf(service: string): GraphMark[];
}

/** Returns the axis for the services' graphs, and for further lists of values. */
export function timeAxis({ graphs, pointer, inventory, time }: PageState, lists: readonly number[][] = []): TimeAxis {
  const steps = Math.max(STEPS_MIN, ...[...graphs.points.values(), ...lists].map(({ length }) => length));
  const spanMs = steps * graphs.stepMs;
  const deploys = (inventory?.timeline ?? [])
    .filter((row) => (row.kind === "deploy" || row.kind === "rollback") && time - row.time <= spanMs);
  return {
    steps,
    span: durationText(spanMs).replace("60 min", "hour"),
    agoMs: pointer === undefined ? 0 : (steps - Math.round(pointer * steps)) * graphs.stepMs,
    marksOf: (service) =>
      deploys.filter((row) => row.service === service)
        .map((row) => ({ position: Math.min(1, 1 - (time - row.time) / spanMs), title: row.text })),
  };
}
