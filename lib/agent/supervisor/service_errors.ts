import { CellError, type Code, endingIn, withReason } from "../../base/mod.ts";
import type { Failure, SupervisorCore } from "../core/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import { type Availability, endingError, isStopped, stoppedError } from "./activation_waiters.ts";
import { failureError } from "./instance_failure_error.ts";
import type { MachineStalls } from "./machine_stalls.ts";

/** Explains to callers and to deploying clients why a service does not run. */
export class ServiceErrors {
  constructor(
    private readonly core: SupervisorCore,
    private readonly deployed: DeployedServices,
    private readonly stalls: MachineStalls,
  ) {}

  /** The answer to a caller that waits for a service. `isEnding` says that the agent is shutting down. */
  availability(service: string, isEnding: boolean): Availability {
    const up = this.core.service(service)?.up ?? 0;
    if (this.core.isUp(service)) {
      return this.core.isCallable(service) ? { kind: "up", instances: up } : { kind: "wait" };
    }
    const error = this.#refusal(service, isEnding);
    return error === undefined ? { kind: "wait" } : { kind: "failed", error };
  }

  /** The error of the running release, unless a candidate is about to replace it. */
  ofRunningRelease(code: Code, service: string): CellError | undefined {
    const view = this.deployed.hasCandidate(service) ? undefined : this.core.service(service);
    if (view?.failure === undefined) return undefined;
    return this.ofFailure(code, service, { reason: view.failure, instance: view.failedInstance });
  }

  /** The error for a failed instance or `before_release` command, with its output. */
  ofFailure(code: Code, service: string, failure: Failure): CellError {
    const mark = this.deployed.get(service)?.releases.at(-1)?.marks.beforeRelease;
    // Only the deploying client gets the hook's full output, which may hold secrets. Callers get the first line.
    if (typeof mark === "object" && code === "ABORTED" && mark.failure.startsWith(failure.reason)) {
      const error = new CellError(code, `${service}: ${mark.failure}`);
      return endingIn(failure.reason) === "out-of-memory" ? withReason(error, { kind: "machine", service }) : error;
    }
    return failureError(code, service, failure, this.core.instances(), this.stalls.isExcused(service));
  }

  /** The error for callers if no instance of a service will come up. */
  #refusal(service: string, isEnding: boolean): CellError | undefined {
    const stored = this.deployed.get(service);
    if (stored === undefined) return new CellError("NOT_FOUND", `${service} was removed`);
    if (isStopped(stored)) return stoppedError(service);
    if (isEnding) return endingError(`waking ${service}`);
    return this.ofRunningRelease("FAILED_PRECONDITION", service);
  }
}
