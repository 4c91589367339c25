import type { ReleaseSpec, ScalingAdvice, ServiceSpec } from "./service_spec.ts";

/** The desired state of one service: its spec, minus the instances that were stopped as idle. */
export class DesiredState {
  spec: ServiceSpec | undefined;
  /** The desired instance count of each active release. It is below `replicas` after idle instances were stopped. */
  target = 0;
  /** The maximum number of instances that can run together, learned from a resource conflict. */
  ceiling = Infinity;
  /** The number of instances that the autoscaler keeps even if they are idle. */
  #least = 0;
  #isClosed = false;
  /**
   * The releases of old species (earlier, incompatible API versions) that were stopped because they had no recent
   * calls.
   */
  readonly asleep = new Set<number>();
  /**
   * The instance count from before the deploy of a candidate release with a different count. The active releases keep
   * this count while the candidate is on trial.
   */
  #targetBeforeTrial: number | undefined;

  /** Makes the desired state empty, regardless of the spec. */
  close(): void {
    this.#isClosed = true;
  }

  /** Whether nothing may run, even for a call: the service is stopped or removed, or the agent is shutting down. */
  get isNothing(): boolean {
    return this.isOver || (this.isStopped && this.candidate === undefined);
  }

  /** Whether the user has stopped the service. No active release runs until it is started again. */
  get isStopped(): boolean {
    return this.spec?.stopped === true;
  }

  /** Whether the service was removed or the agent is shutting down. */
  get isOver(): boolean {
    return this.#isClosed || this.spec === undefined;
  }

  get active(): readonly ReleaseSpec[] {
    return this.spec?.releases.filter(({ role }) => role === "active") ?? [];
  }

  /** The active releases, except those that were stopped for lack of calls (`asleep`). */
  get awake(): readonly ReleaseSpec[] {
    return this.active.filter(({ number }) => !this.asleep.has(number));
  }

  get candidate(): ReleaseSpec | undefined {
    return this.spec?.releases.find(({ role }) => role === "candidate");
  }

  /** The number of instances that keep running even if they are idle. */
  get minimum(): number {
    return this.spec === undefined ? 0 : Math.max(this.#least, Math.min(this.spec.minReplicas, this.spec.replicas));
  }

  /**
   * Applies the autoscaler's advice. If the spec sets the count, the advice only restarts instances that were stopped
   * as idle.
   */
  advise({ count, least }: ScalingAdvice): void {
    const { isScaled = false, replicas = 0 } = this.spec ?? {};
    this.target = isScaled ? Math.min(count, this.ceiling) : Math.max(this.target, Math.min(count, replicas));
    this.#least = Math.min(least, this.target);
  }

  isKnown(release: number): boolean {
    return this.spec?.releases.some(({ number }) => number === release) === true;
  }

  /**
   * Applies a new spec. The current target stays, unless the spec asks for a different count.
   *
   * @param least returns the lower bound of the target
   */
  change(spec: ServiceSpec | undefined, least: (active: readonly ReleaseSpec[]) => number): void {
    const before = this.spec;
    this.spec = spec;
    for (const number of this.asleep) {
      if (!this.active.some((release) => release.number === number && release.maySleep)) this.asleep.delete(number);
    }
    if (spec === undefined) return;
    this.#holdTarget(before, spec);
    const isResumed = before?.stopped === true && !spec.stopped;
    if (spec.isScaled !== true || isResumed) this.#least = 0;
    if (before?.releases.at(-1)?.number !== spec.releases.at(-1)?.number) this.ceiling = Infinity;
    // A new spec does not lower an autoscaled service's count: only the autoscaler stops the instances that it started.
    const isAnotherNumber = spec.isScaled === true
      ? before === undefined || spec.replicas > Math.max(before.replicas, this.target)
      : before?.replicas !== spec.replicas || before.isScaled === true;
    this.target = Math.max(
      isAnotherNumber || isResumed ? spec.replicas : this.target,
      this.minimum,
      least(this.active),
    );
  }

  /**
   * Raises an autoscaled service's target to the number of instances that already run. `found` has that number for each
   * active release.
   */
  keep(found: readonly number[]): void {
    if (this.spec?.isScaled === true) this.target = Math.max(this.target, ...found);
  }

  /** Switches to stop-first swaps, because old and new instances cannot run together. */
  replaceAfter(): void {
    if (this.spec !== undefined) this.spec = { ...this.spec, swap: "after" };
  }

  /** Caps the instance count at `replicas`, because more cannot run together. */
  limit(replicas: number): void {
    if (this.spec === undefined) return;
    this.spec = { ...this.spec, replicas, minReplicas: Math.min(this.spec.minReplicas, replicas) };
    this.target = Math.min(this.target, replicas);
    this.#least = Math.min(this.#least, replicas);
    this.ceiling = replicas;
  }

  /** Resets the target to the spec's count. An autoscaled service keeps a higher target. */
  reset(): void {
    this.target = Math.max(this.spec?.replicas ?? 0, this.spec?.isScaled === true ? this.target : 0);
  }

  /** Raises the target to at least 1, because a caller is waiting. */
  demand(): void {
    this.target = Math.max(this.target, 1);
  }

  /** Lowers the target by `surplus` idle instances, down to the minimum. Returns whether it changed. */
  reduce(surplus: number): boolean {
    const target = Math.max(this.minimum, this.target - surplus);
    const isLess = target < this.target;
    if (isLess) this.target = target;
    return isLess;
  }

  /** Returns the desired instance count of a release. A candidate gets one instance even if the target is 0. */
  of(release: ReleaseSpec): number {
    if (this.isNothing) return 0;
    if (release.role === "candidate") return Math.max(1, this.target);
    if (this.isStopped || this.target === 0 || this.asleep.has(release.number)) return 0;
    // Run at least one instance even if the count before the trial was 0, because a caller may be waiting.
    return Math.max(1, this.heldCount ?? this.target);
  }

  /**
   * The instance count that the active releases keep while a candidate is on trial; undefined if they follow `target`.
   */
  get heldCount(): number | undefined {
    return this.#targetBeforeTrial ?? this.spec?.replicasBeforeTrial;
  }

  #holdTarget(before: ServiceSpec | undefined, spec: ServiceSpec): void {
    const wasOnTrial = before?.releases.some(({ role }) => role === "candidate") === true;
    const isOtherNumber = spec.replicasBeforeTrial !== undefined || (before?.isScaled === true && !spec.isScaled);
    // If the user runs `cell scale` while a new release is on trial, the new count also applies to the active releases.
    const isScaledByHand = wasOnTrial && before!.replicas !== spec.replicas;
    if (this.candidate === undefined || isScaledByHand) this.#targetBeforeTrial = undefined;
    else if (before !== undefined && !wasOnTrial && isOtherNumber) this.#targetBeforeTrial = this.target;
  }
}
