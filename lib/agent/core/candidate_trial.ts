import { Rollout, type RolloutResult } from "./rollout.ts";
import type { Slot } from "./slot.ts";
import type { SlotTable } from "./slot_table.ts";
import type { ReleaseSpec } from "./service_spec.ts";
import type { StepContext } from "./step_context.ts";
import type { DesiredState } from "./desired_state.ts";

/** A service's candidate among its other releases: who is compared, who is asked, and what is told to the driver. */
export class CandidateTrial {
  /** Of the candidate; stays until the driver has recorded how it ended. */
  rollout: Rollout | undefined;

  constructor(
    private readonly service: string,
    private readonly desired: DesiredState,
    private readonly slots: SlotTable,
  ) {}

  /** Begins with a candidate that is new, which it says, and forgets one that is none any more. */
  setCandidate(candidate: ReleaseSpec | undefined): boolean {
    if (candidate?.number === this.rollout?.release.number) return false;
    this.rollout = candidate === undefined ? undefined : new Rollout(candidate);
    return candidate !== undefined;
  }

  /** Whether the candidate has proved itself and takes the place of a release. */
  hasSucceeded(release: number): boolean {
    return this.rollout?.phase === "promoted" && this.#replaces(release);
  }

  isOf({ release }: Slot): boolean {
    return release === this.rollout?.release.number;
  }

  /** Whether a slot's first failure ends more than its process. */
  isTrying(slot: Slot): boolean {
    return this.isOf(slot) && this.rollout?.phase !== "promoted";
  }

  /** Whether one of two slots is of the candidate and takes the place of the other one. */
  isReplacementPair(one: Slot, other: Slot): boolean {
    if (this.rollout?.phase === "aborted" || this.isOf(one) === this.isOf(other)) return false;
    return this.#replaces(this.isOf(one) ? other.release : one.release);
  }

  /** Releases that callers are to find: the candidate only where those that it replaces do not run. */
  get answering(): readonly ReleaseSpec[] {
    const { candidate, active, isStopped } = this.desired;
    if (candidate === undefined) return active;
    if (isStopped) return [candidate];
    return this.rollout?.isAlone === true
      ? [...active.filter(({ number }) => !this.#replaces(number)), candidate]
      : active;
  }

  /** Whether a release has proved itself by something that runs. */
  hasProved({ number }: ReleaseSpec): boolean {
    const { rollout } = this;
    return rollout?.phase === "promoted" && rollout.release.number === number && this.slots.of(number).length > 0;
  }

  /** How many instances of a release there shall be: none of a candidate that was given up, or of those that end for it. */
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

  /** Goes on as far as what is known allows. */
  step(context: StepContext): void {
    const { rollout, desired, slots } = this;
    if (rollout === undefined || rollout.isDecided || desired.isOver) return;
    const replaced = desired.active.filter(({ number }) => this.#replaces(number));
    const before = replaced.flatMap(({ number }) => slots.of(number));
    const fresh = slots.of(rollout.release.number);
    const count = this.wantedOf(rollout.release);
    if (fresh.length < count) return;
    const isAfter = desired.spec?.swap === "after" && replaced.length > 0;
    const step = rollout.step({ fresh, before, wanted: count, isAfter }, context.now);
    if (step === undefined) return;
    if (step.kind !== "ask") return this.#tell(rollout, step, context);
    for (const { id, isUp } of [...fresh, ...before]) if (isUp) context.emit({ kind: "ping", id });
  }

  /** A candidate is given up with the first of its instances that fails. Says whether it is. */
  fail(slot: Slot, reason: string, context: StepContext): boolean {
    const { rollout } = this;
    if (rollout === undefined || rollout.isDecided || slot.isLeaving || !this.isOf(slot)) return false;
    this.#tell(rollout, rollout.abort(`${this.service}@${slot.id.number} ${reason}`), context);
    return true;
  }

  /** Whether a release ends when the candidate becomes active. */
  #replaces(release: number): boolean {
    const candidate = this.rollout?.release;
    return candidate !== undefined && release !== candidate.number && !candidate.beside.includes(release);
  }

  #tell({ release }: Rollout, result: RolloutResult, context: StepContext): void {
    context.emit({ ...result, service: this.service, release: release.number });
  }
}
