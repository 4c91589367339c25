import { MINUTE } from "../../../base/mod.ts";
import type { Gauge } from "./cluster_demand.ts";
import { STEP_MS } from "./timing_constants.ts";

/** How long new instances may fill their caches before the autoscaler checks whether they lowered the mean memory. */
const TRIAL_MS = 2 * STEP_MS;
/**
 * A scale-out has helped if the mean memory per instance fell by at least this fraction of the ideal drop, which
 * assumes that the same total is split evenly.
 */
const HELP_SHARE = 1 / 3;
/** After a scale-out that lowered the mean memory, the instance count is held for this long. */
const HOLD_MS = 30 * MINUTE;
/**
 * After a scale-out that did not lower the mean memory per instance, the next is tried when that mean has risen by this
 * factor.
 */
const RETRY_FACTOR = 1.25;

interface Step {
  readonly at: number;
  /** The mean memory per instance before the step. */
  readonly mean: number;
  readonly serving: number;
  /** Whether the step lowered the mean memory. Undefined until `TRIAL_MS` has passed. */
  hasHelped?: boolean;
}

/**
 * Decides how far memory use counts as demand. Each instance has memory of its own, such as a cache, so the sum grows
 * with the instance count and would cause endless scale-out. So memory causes one scale-out step, and another only if
 * that step lowered the mean.
 */
export class MemoryScaling {
  #step: Step | undefined;

  /** Whether the last scale-out failed to lower the mean memory per instance. */
  get isFutile(): boolean {
    return this.#step?.hasHelped === false;
  }

  /** Records that memory use caused a scale-out. */
  onGrown({ measured }: Gauge, serving: number, now: number): void {
    this.#step = { at: now, mean: measured, serving };
  }

  /**
   * Returns the number of instances that the memory use needs. `isOver` is true if the sum exceeds the target for the
   * current count.
   */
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
