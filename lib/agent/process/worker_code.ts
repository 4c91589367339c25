import type { ReleaseCode } from "../../state/mod.ts";

/** The release that a worker runs. */
export interface WorkerCode extends Omit<ReleaseCode, "species"> {
  readonly release: number;
  /** Whether the worker must wait for the agent's permission before it runs the service's code. */
  readonly isHeld: boolean;
}
