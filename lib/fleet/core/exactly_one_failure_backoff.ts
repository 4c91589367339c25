import { SECOND } from "../../base/mod.ts";
import type { ActionFailure } from "./pending_action_retry.ts";
import type { Plan } from "./service_plan.ts";

/**
 * How long a node on which an `exactly-one` service failed lets other nodes take the lease before it tries again. Time
 * in which another node runs the service does not count.
 */
const PAUSE_MS = 30 * SECOND;

/**
 * Remembers that an `exactly-one` service failed on this node, even after the node releases the lease. A retry would
 * interrupt the instance on another node, so this node waits for a new release, new placement settings, or the end of
 * that instance.
 */
export class ExactlyOneFailureBackoff {
  #failure: ActionFailure | undefined;
  #goal = "";
  #untilMs = 0;

  /**
   * Remembers the service's current failure, or that it has none. Call it only while this node is allowed to run the
   * service.
   */
  note(plan: Plan, failure: ActionFailure | undefined, nowMs: number): void {
    this.#failure = failure?.state === "failed" ? failure : undefined;
    this.#goal = goalOf(plan);
    this.#untilMs = nowMs + PAUSE_MS;
  }

  /**
   * Returns the remembered failure, which this node keeps reporting after it has released the lease. Returns undefined
   * once the pause is over, or the release or the settings have changed.
   */
  recall(plan: Plan, nowMs: number): ActionFailure | undefined {
    const isServed = plan.reports.values().some(({ isFresh, status }) => isFresh && status.hasLease && status.up > 0);
    if (isServed) this.#untilMs = nowMs + PAUSE_MS;
    if (goalOf(plan) !== this.#goal || nowMs >= this.#untilMs) this.#failure = undefined;
    return this.#failure;
  }
}

function goalOf({ releases: [release], size }: Plan): string {
  return `${release?.id} ${size.id}`;
}
