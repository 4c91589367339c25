import { Rollout, type RolloutResult } from "./rollout.ts";
import type { Slot } from "./slot.ts";
import type { SlotTable } from "./slot_table.ts";
import type { ReleaseSpec } from "./service_spec.ts";
import type { StepContext } from "./step_context.ts";
import type { DesiredState } from "./desired_state.ts";

/**
 * Runs the trial of a service's candidate release against the releases that it replaces, and reports the result to the
 * driver.
 */
export class CandidateTrial {
  /** The candidate's rollout. It is kept until the driver has stored the result. */
  rollout: Rollout | undefined;

  constructor(
    private readonly service: string,
    private readonly desired: DesiredState,
    private readonly slots: SlotTable,
  ) {}

  /** Starts a rollout for a new candidate, or drops the rollout if there is none. Returns whether it started one. */
  setCandidate(candidate: ReleaseSpec | undefined): boolean {
    if (candidate?.number === this.rollout?.release.number) return false;
    this.rollout = candidate === undefined ? undefined : new Rollout(candidate);
    return candidate !== undefined;
  }

  /** Whether the candidate was promoted and replaces `release`. */
  hasSucceeded(release: number): boolean {
    return this.rollout?.phase === "promoted" && this.#replaces(release);
  }

  isOf({ release }: Slot): boolean {
    return release === this.rollout?.release.number;
  }

  /** Whether a slot belongs to a candidate that is not promoted yet, so that its first failure aborts the trial. */
  isTrying(slot: Slot): boolean {
    return this.isOf(slot) && this.rollout?.phase !== "promoted";
  }

  /** Whether one of the two slots belongs to the candidate and replaces the other. */
  isReplacementPair(one: Slot, other: Slot): boolean {
    if (this.rollout?.phase === "aborted" || this.isOf(one) === this.isOf(other)) return false;
    return this.#replaces(this.isOf(one) ? other.release : one.release);
  }

  /**
   * The releases that should answer calls. The candidate is included only while the releases that it replaces are not
   * running.
   */
  get answering(): readonly ReleaseSpec[] {
    const { candidate, active, isStopped } = this.desired;
    if (candidate === undefined) return active;
    if (isStopped) return [candidate];
    return this.rollout?.isAlone === true
      ? [...active.filter(({ number }) => !this.#replaces(number)), candidate]
      : active;
  }

  /** Whether a release is the promoted candidate and has at least one slot. */
  hasProved({ number }: ReleaseSpec): boolean {
    const { rollout } = this;
    return rollout?.phase === "promoted" && rollout.release.number === number && this.slots.of(number).length > 0;
  }

  /**
   * Returns the desired instance count of a release: 0 for an aborted candidate, and for a release that must stop for
   * the candidate.
   */
  wantedOf(release: ReleaseSpec): number {
    const isOver = release.role === "candidate"
      ? this.rollout?.phase === "aborted"
      : this.rollout?.isAlone === true && this.#replaces(release.number);
    return isOver ? 0 : this.desired.of(release);
  }

  wantedOfNumber(number: number): number {
    const release = this.desired.spec?.releases.find((other) => other.number === number);
    return release === undefined ? 0 : this.wantedOf(release);
  }

  /** Advances the trial as far as the current state allows. */
  step(context: StepContext): void {
    const { rollout, desired, slots } = this;
    if (rollout === undefined || rollout.isDecided || desired.isOver) return;
    const replaced = desired.active.filter(({ number }) => this.#replaces(number));
    const before = replaced.flatMap(({ number }) => slots.of(number));
    const fresh = slots.of(rollout.release.number);
    const count = this.wantedOf(rollout.release);
    const isAfter = desired.spec?.swap === "after" && replaced.length > 0;
    if (fresh.length < count) {
      // The old instances will be gone during the observation, and their last heartbeat may be seconds old.
      const isAboutToStart = rollout.phase === "starting" && fresh.length === 0;
      if (isAfter && isAboutToStart && rollout.release.observeMs > 0) this.#poll(before, context);
      return;
    }
    const step = rollout.step({ fresh, before, wanted: count, isAfter }, context.now);
    if (step === undefined) return;
    if (step.kind !== "ask") return this.#tell(rollout, step, context);
    this.#poll([...fresh, ...before], context);
  }

  /** Aborts the trial if the failed slot belongs to the candidate. Returns whether it did. */
  fail(slot: Slot, reason: string, context: StepContext): boolean {
    const { rollout } = this;
    if (rollout === undefined || rollout.isDecided || slot.isLeaving || !this.isOf(slot)) return false;
    this.#tell(rollout, rollout.abort(`${this.service}@${slot.id.number} ${reason}`, slot.asFailed), context);
    return true;
  }

  /** Whether a release ends when the candidate becomes active. */
  #replaces(release: number): boolean {
    const candidate = this.rollout?.release;
    return candidate !== undefined && release !== candidate.number && !candidate.beside.includes(release);
  }

  #poll(slots: readonly Slot[], context: StepContext): void {
    for (const { id, isUp } of slots) if (isUp) context.emit({ kind: "ping", id });
  }

  #tell({ release }: Rollout, result: RolloutResult, context: StepContext): void {
    context.emit({ ...result, service: this.service, release: release.number });
  }
}
