import type { ReleaseSpec, ScalingAdvice, ServiceSpec } from "./service_spec.ts";

/** What is wanted of one service now: what its spec asks for, less what had nothing to do. */
export class DesiredState {
  spec: ServiceSpec | undefined;
  /** How many instances of each active release: fewer than `replicas` when they had nothing to do. */
  target = 0;
  /** More instances have proved unable to run beside each other. */
  ceiling = Infinity;
  /** The autoscaler's bound on idleness. */
  #least = 0;
  #isClosed = false;
  /** The numbers of the old species that nobody has called for a while. */
  readonly asleep = new Set<number>();
  /** The target from before a candidate that came with another number. The active releases keep it during the trial. */
  #targetBeforeTrial: number | undefined;

  /** Nothing is wanted any more, whatever the spec says. */
  close(): void {
    this.#isClosed = true;
  }

  /** Stopped, removed, or the agent ends: nothing shall run, and no call changes that. */
  get isNothing(): boolean {
    return this.isOver || (this.isStopped && this.candidate === undefined);
  }

  /** Stopped on purpose: no release that is active runs before somebody says so. */
  get isStopped(): boolean {
    return this.spec?.stopped === true;
  }

  /** Removed, or the agent ends. */
  get isOver(): boolean {
    return this.#isClosed || this.spec === undefined;
  }

  get active(): readonly ReleaseSpec[] {
    return this.spec?.releases.filter(({ role }) => role === "active") ?? [];
  }

  /** The active releases, without the old species that are asleep. */
  get awake(): readonly ReleaseSpec[] {
    return this.active.filter(({ number }) => !this.asleep.has(number));
  }

  get candidate(): ReleaseSpec | undefined {
    return this.spec?.releases.find(({ role }) => role === "candidate");
  }

  /** How many stay however idle they are. */
  get minimum(): number {
    return this.spec === undefined ? 0 : Math.max(this.#least, Math.min(this.spec.minReplicas, this.spec.replicas));
  }

  /** Takes the autoscaler's number. Where the spec has the number, the advice only wakes instances that had ended as idle. */
  advise({ count, least }: ScalingAdvice): void {
    const { isScaled = false, replicas = 0 } = this.spec ?? {};
    this.target = isScaled ? Math.min(count, this.ceiling) : Math.max(this.target, Math.min(count, replicas));
    this.#least = Math.min(least, this.target);
  }

  isKnown(release: number): boolean {
    return this.spec?.releases.some(({ number }) => number === release) === true;
  }

  /**
   * What calls and idleness have made of the number stays, unless another one is asked for.
   *
   * @param least so many at least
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
    // Instances that the load has asked for end by the autoscaler's rules only.
    const isAnotherNumber = spec.isScaled === true
      ? before === undefined || spec.replicas > Math.max(before.replicas, this.target)
      : before?.replicas !== spec.replicas || before.isScaled === true;
    this.target = Math.max(
      isAnotherNumber || isResumed ? spec.replicas : this.target,
      this.minimum,
      least(this.active),
    );
  }

  /** A scaled service keeps the instances that were found; `found` has their number for each active release. */
  keep(found: readonly number[]): void {
    if (this.spec?.isScaled === true) this.target = Math.max(this.target, ...found);
  }

  /** Instances have turned out to be unable to run beside each other. */
  replaceAfter(): void {
    if (this.spec !== undefined) this.spec = { ...this.spec, swap: "after" };
  }

  /** No more instances of a release can run beside each other. */
  limit(replicas: number): void {
    if (this.spec === undefined) return;
    this.spec = { ...this.spec, replicas, minReplicas: Math.min(this.spec.minReplicas, replicas) };
    this.target = Math.min(this.target, replicas);
    this.#least = Math.min(this.#least, replicas);
    this.ceiling = replicas;
  }

  /** Forgets what calls and idleness have made of the number. */
  reset(): void {
    this.target = Math.max(this.spec?.replicas ?? 0, this.spec?.isScaled === true ? this.target : 0);
  }

  /** Somebody waits for an instance. */
  demand(): void {
    this.target = Math.max(this.target, 1);
  }

  /** So many have nothing to do. Says whether fewer are wanted because of it. */
  reduce(surplus: number): boolean {
    const target = Math.max(this.minimum, this.target - surplus);
    const isLess = target < this.target;
    if (isLess) this.target = target;
    return isLess;
  }

  /** How many instances of a release there shall be. A candidate is tried also where nothing runs. */
  of(release: ReleaseSpec): number {
    if (this.isNothing) return 0;
    if (release.role === "candidate") return Math.max(1, this.target);
    if (this.isStopped || this.target === 0 || this.asleep.has(release.number)) return 0;
    // At least one, even if `replicasBeforeTrial` is 0: a caller may be waiting.
    return Math.max(1, this.heldCount ?? this.target);
  }

  /** The number that the active releases keep during a trial; undefined where they follow the target. */
  get heldCount(): number | undefined {
    return this.#targetBeforeTrial ?? this.spec?.replicasBeforeTrial;
  }

  #holdTarget(before: ServiceSpec | undefined, spec: ServiceSpec): void {
    const wasOnTrial = before?.releases.some(({ role }) => role === "candidate") === true;
    const isOtherNumber = spec.replicasBeforeTrial !== undefined || (before?.isScaled === true && !spec.isScaled);
    // `cell scale` during a trial counts for the active releases, too.
    const isScaledByHand = wasOnTrial && before!.replicas !== spec.replicas;
    if (this.candidate === undefined || isScaledByHand) this.#targetBeforeTrial = undefined;
    else if (before !== undefined && !wasOnTrial && isOtherNumber) this.#targetBeforeTrial = this.target;
  }
}
