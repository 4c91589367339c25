import { sum } from "../../lib/base/mod.ts";

/** The counts of a run of tests. */
export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** One line for each failure. */
  readonly failures?: readonly string[];
}

/** The counts of several runs together. */
export function total(outcomes: readonly Outcome[]): Required<Outcome> {
  const count = (name: "passed" | "failed" | "skipped"): number => sum(outcomes.map((outcome) => outcome[name]));
  const failures = outcomes.flatMap((outcome) => outcome.failures ?? []);
  return { passed: count("passed"), failed: count("failed"), skipped: count("skipped"), failures };
}
