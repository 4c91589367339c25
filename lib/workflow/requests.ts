import type { WorkflowShape } from "../schema/mod.ts";
import type { Misfit, RunFilter, RunSummary, RunView, StepView } from "./run_views.ts";

export type { Misfit, RunFilter, RunSummary, RunView, StepView };

/** The requests that a service with workflows answers through `RpcClient.manage`. */
export interface RunRequests {
  /** The newest runs first, at most `limit`. */
  runs(filter: RunFilter, limit: number): Promise<RunView[]>;
  runSummary(): RunSummary;
  /** Resumes the failed runs of the filter, and with a key also cancelled ones. Returns their number. */
  retryRuns(filter: RunFilter): Promise<number>;
  /** Cancels the unfinished and failed runs of the filter. Returns their number. */
  cancelRuns(filter: RunFilter): Promise<number>;
  /**
   * Compares what the unfinished and failed runs have stored with the workflows of another release. With `isAccepted`,
   * the runs will go on in that release without the steps that it lacks. Otherwise they fail there.
   */
  runMisfits(workflows: { [method: string]: WorkflowShape }, isAccepted: boolean): Promise<Misfit[]>;
}
