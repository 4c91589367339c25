import type { RunView, StepView } from "../../workflow/run_views.ts";

export type { RunView, StepView };

/** The runs of a service, as the page gets them. */
export interface RunList {
  kind: "runs";
  /** The failed runs first, and then the newest. */
  runs: RunView[];
  hasMore: boolean;
  /** The runs of the requested key, or else of the first run's key, with their steps. */
  chosen: RunView[];
}

/** The answer of `/_cell/runs/SERVICE`. */
export type RunsAnswer = RunList | { kind: "asleep" } | { kind: "no-workflows" };
