import { SECOND } from "../../base/mod.ts";
import { MANY_NODES } from "./service_node_count.ts";

/** The pause after a step, as a multiple of the time that the step took. A slow or busy machine so pauses longer. */
const PAUSE_FACTOR = 200;
const PAUSE_MS_MAX = 1 * SECOND;

/**
 * A plan reads the statuses of all nodes, and a roll-out changes each of them. One plan for each status would take
 * quadratic time, so a service on many nodes pauses between two steps.
 */
export class PlanPauses {
  /** The paused services, and whether a step waits for the end of the pause. */
  readonly #pauses = new Map<string, { readonly untilMs: number; isWanted: boolean }>();

  /** When the next deferred step is due. */
  get nextAtMs(): number {
    return Math.min(...this.#pauses.values().filter(({ isWanted }) => isWanted).map(({ untilMs }) => untilMs));
  }

  /** Begins the pause after a step of a service that runs on `nodes` nodes. */
  onStep(service: string, nodes: number, tookMs: number, nowMs: number): void {
    if (nodes < MANY_NODES) return;
    this.#pauses.set(service, { untilMs: nowMs + Math.min(tookMs * PAUSE_FACTOR, PAUSE_MS_MAX), isWanted: false });
  }

  /** Defers a step until the service's pause ends. Returns false if it does not pause. */
  defer(service: string): boolean {
    const pause = this.#pauses.get(service);
    if (pause !== undefined) pause.isWanted = true;
    return pause !== undefined;
  }

  /** Ends the pauses that are over, and returns the services among them with a deferred step. */
  take(nowMs: number): string[] {
    const over = [...this.#pauses].filter(([, { untilMs }]) => untilMs <= nowMs);
    for (const [service] of over) this.#pauses.delete(service);
    return over.filter(([, { isWanted }]) => isWanted).map(([service]) => service);
  }
}
