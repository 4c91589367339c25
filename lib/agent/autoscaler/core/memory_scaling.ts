import { MINUTE } from "../../../base/mod.ts";
import type { Gauge } from "./cluster_demand.ts";
import { STEP_MS } from "./timing_constants.ts";

/** New instances have this long to fill their caches before a step is judged. */
const TRIAL_MS = 2 * STEP_MS;
/** A step has helped if the mean fell by this share of the fall that an even split gives. */
const HELP_SHARE = 1 / 3;
/** After a step that has helped, memory holds the number for this long. */
const HOLD_MS = 30 * MINUTE;
/** After a step that has not helped, the next one is tried when the mean has risen by this factor. */
const RETRY_FACTOR = 1.25;

interface Step {
  readonly at: number;
  /** The mean and the serving instances before it. */
  readonly mean: number;
  readonly serving: number;
  /** Undefined until it is judged. */
  hasHelped?: boolean;
}

/**
 * Decides how far memory counts as demand. Each instance brings memory of its own, such as a cache, so the sum rises with the
 * number and would ask for more without end. Memory therefore gets one step, and another only if that one lowered the mean.
 */
export class MemoryScaling {
  #step: Step | undefined;

  /** The last step has not lowered the mean. */
  get isFutile(): boolean {
    return this.#step?.hasHelped === false;
  }

  /** Memory has grown the number. */
  onGrown({ measured }: Gauge, serving: number, now: number): void {
    this.#step = { at: now, mean: measured, serving };
  }

  /** The instances that memory asks for. `isOver`: the sum exceeds what the present number may hold. */
  loadOf({ measured, target, instances }: Gauge, facts: MemoryFacts, now: number): number {
    const { count, serving, isOver } = facts;
    const step = this.#step;
    if (measured === 0) return 0;
    if (step === undefined) return isOver ? instances : 0;
    if (step.hasHelped === undefined) {
      if (now < step.at + TRIAL_MS) return Math.min(instances, count);
      const evenFall = 1 - step.serving / serving;
      if (evenFall > 0) step.hasHelped = measured <= step.mean * (1 - HELP_SHARE * evenFall);
    }
    const isOutdated = this.isFutile
      ? measured <= target || measured > RETRY_FACTOR * step.mean
      : now >= step.at + HOLD_MS;
    if (isOutdated) this.#step = undefined;
    return step.hasHelped === false ? 0 : instances;
  }
}

interface MemoryFacts {
  readonly count: number;
  readonly serving: number;
  readonly isOver: boolean;
}
