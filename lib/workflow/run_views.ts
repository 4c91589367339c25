/** Runs as an operator sees them. This file has no imports, because the dashboard's page is checked without Bun's types. */

/** The `RunState` of `lib/schema`. */
type RunState = "running" | "waiting" | "done" | "failed" | "cancelled";

/** A run, as `cell runs` and the dashboard show it. Times are epoch milliseconds. */
export interface RunView {
  workflow: string;
  key: string;
  state: RunState;
  startedAtMs: number;
  endedAtMs: number | null;
  /** When a waiting run goes on by itself; null if only a signal wakes it. */
  dueAtMs: number | null;
  /** The name of its latest step; null before the first. */
  step: string | null;
  /** Why it has failed. */
  error: string | null;
  /** Its steps in the order in which they began, if the request named a key. */
  steps?: StepView[];
}

/** A step of a run. A sleep is named `sleep NAME`, and a wait for a signal `wait NAME`. */
export interface StepView {
  name: string;
  state: "running" | "waiting" | "done" | "failed";
  attempts: number;
  startedAtMs: number;
  endedAtMs: number | null;
  /** The end of a sleep or a wait, or the time of the next attempt. */
  dueAtMs: number | null;
  /** The error of the latest attempt, unless the step is done. */
  error: string | null;
}

/** Chooses runs. A missing field matches all. */
export interface RunFilter {
  key?: string;
  workflow?: string;
  state?: RunState;
}

/** A summary of a service's runs, for the agent. It costs no more with many waiting runs. */
export interface RunSummary {
  /** The runs whose code is executing now. The service is not idle while there are any. */
  running: number;
  /** When the next run has to go on; null if none has a time. */
  dueAtMs: number | null;
  failed: number;
  /** The run that has failed last. */
  lastFailed: RunView | null;
}

/** Something that unfinished runs have stored, and that a release cannot use. */
export interface Misfit {
  workflow: string;
  /** A sentence such as `the step "charge" is gone`. */
  problem: string;
  /** The number of unfinished runs that have stored it. */
  runs: number;
}
