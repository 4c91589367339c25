/** The agent's methods for the runs of workflows: part of `AgentMethods`. Keys, names and errors may hold any character. */
import type { Misfit, RunFilter, RunSummary, RunView, StepView } from "../../workflow/mod.ts";

export type { Misfit, RunFilter, RunSummary, RunView, StepView };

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

/** The methods by which a worker reports its runs to the agent. */
export interface RunReportApi {
  /** Reports what a drained worker leaves behind. Throws PERMISSION_DENIED unless the caller is that instance's worker. */
  reportLastRuns(instance: string, summary: RunSummary): Promise<void>; // @process @idempotent
}
