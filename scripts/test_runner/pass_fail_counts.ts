import { sum } from "../../lib/base/mod.ts";

/** The counts of a run of tests. */
export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** The counts of several runs together. */
export function total(outcomes: readonly Outcome[]): Outcome {
  const count = (name: keyof Outcome): number => sum(outcomes.map((outcome) => outcome[name]));
  return { passed: count("passed"), failed: count("failed"), skipped: count("skipped") };
}
