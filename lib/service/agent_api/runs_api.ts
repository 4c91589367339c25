/** The agent's methods for the runs of workflows: part of `AgentMethods`. Keys, names and errors may hold any character. */

/** The `RunState` of `lib/schema`. This file has no imports, because the dashboard's page is checked without Bun's types. */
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

/** What the agent has to know of a service's runs. It costs no more with many waiting runs. */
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

/** Which runs to list. */
export interface RunQuery {
  filter: RunFilter;
  /** The most runs to return, from 1 to 1000. */
  limit: number;
  /** If the service has scaled to zero, fails with ABORTED instead of waking it. */
  letsSleep?: boolean;
}

/**
 * Reads and changes a service's runs. A call from this node's processes is passed on to the node that owns the service, and
 * wakes the service. Each throws NOT_FOUND unless the service has workflows, and FAILED_PRECONDITION if it cannot start.
 */
export interface RunsApi {
  /** The newest runs first. With a key, each has its steps. */
  listRuns(service: string, query: RunQuery): Promise<RunView[]>; // @remote @idempotent
  /** Resumes the failed runs of the filter, and with a key also cancelled ones. Returns their number. */
  retryRuns(service: string, filter: RunFilter): Promise<number>; // @remote
  /** Cancels the unfinished and failed runs of the filter. Returns their number. */
  cancelRuns(service: string, filter: RunFilter): Promise<number>; // @remote
  /** What the unfinished and failed runs have stored that does not fit `workflows`, from `DeployPreview.nextWorkflows`. */
  runMisfits(service: string, workflows: string): Promise<Misfit[]>; // @remote @idempotent
  /** Like `runMisfits`. The runs will then go on in a release with these workflows, without the steps that it lacks. */
  acceptRunMisfits(service: string, workflows: string): Promise<Misfit[]>; // @remote @idempotent
}

/** What a worker with workflows tells the agent. */
export interface RunReportApi {
  /** Reports what a drained worker leaves behind. Throws PERMISSION_DENIED unless the caller is that instance's worker. */
  reportLastRuns(instance: string, summary: RunSummary): Promise<void>; // @process @idempotent
}
