import { MS, SECOND } from "../../base/mod.ts";
import { type CallCounts, errorRateJumped, ERRORS_MIN } from "./error_rate.ts";
import type { Slot } from "./slot.ts";
import type { ReleaseSpec } from "./service_spec.ts";

/** What a candidate is judged by. */
export interface Evidence {
  /** Slots of the candidate. */
  readonly fresh: readonly Slot[];
  /** Slots of the releases that it would replace. */
  readonly before: readonly Slot[];
  /** How many instances it shall have. */
  readonly wanted: number;
  /** The others have to end before it begins. */
  readonly isAfter: boolean;
}

/**
 * While releases are compared, how often their instances are asked what they have answered. Heartbeats come too rarely: a
 * release that fails every call would go on doing so for seconds. A question costs both sides some 0.2 ms.
 */
export const SAMPLE_MS = 250 * MS;

/** A candidate that has had calls and served none is watched for so much longer: few callers take a while to show why. */
export const DOUBT_MS_MAX = 15 * SECOND;
/** After that time it is given up, if it has had so many calls. */
const UNSERVED_CALLS_MIN = 3;

/** What has become of a candidate: to be told to the driver, once. */
export type RolloutResult = { readonly kind: "promote" } | { readonly kind: "abort"; readonly reason: string };

/**
 * One candidate's way to being active.
 *
 *     starting ──all up──▶ observing ──time is over──▶ promoted
 *      │ │  └──nothing that it replaces runs─────────────▲
 *      │ └─all held─▶ alone ──all up──▶ observing
 *      └──────────────┴───┬────────────────┘
 *                         ▼ a start fails, a process ends, too many errors
 *                      aborted
 *
 * Where old and new cannot run beside each other, the candidate is "alone" from the moment in which its processes are
 * ready: the others end for it, and come back when it fails.
 *
 * Both ends are final: the driver records them, and a new spec follows. The time is not over before every instance of the
 * candidate has said at its end what it has answered, because an error rate that nobody has measured proves nothing.
 */
export class Rollout {
  phase: "starting" | "alone" | "observing" | "promoted" | "aborted" = "starting";
  /** The releases of before have ended for it. */
  isAlone = false;
  /** The calls of the release before on other nodes. Callers may prefer those, and leave nothing here to compare with. */
  elsewhere: CallCounts | undefined;
  #observeUntil = Infinity;
  /** When everybody is asked next. */
  #sampleAt = Infinity;
  /** The last question was at the end of the time or after it. */
  #isLastSample = false;

  constructor(readonly release: ReleaseSpec) {}

  get isDecided(): boolean {
    return this.phase === "promoted" || this.phase === "aborted";
  }

  promote(): RolloutResult {
    this.phase = "promoted";
    return { kind: "promote" };
  }

  abort(reason: string): RolloutResult {
    this.phase = "aborted";
    this.isAlone = false;
    return { kind: "abort", reason };
  }

  /** Goes on as far as the evidence allows. "ask": all instances are to be asked what they have answered. */
  step(evidence: Evidence, now: number): RolloutResult | { readonly kind: "ask" } | undefined {
    const { fresh, before, wanted, isAfter } = evidence;
    const areAll = fresh.length >= wanted;
    const areUp = areAll && fresh.every(({ isUp, hasSettled }) => isUp && hasSettled);
    const isHeld = ({ phase }: Slot): boolean => phase === "held";
    const areReady = areAll && fresh.some(isHeld) && fresh.every((slot) => slot.isUp || isHeld(slot));
    if (!this.isAlone && isAfter && areReady) {
      this.phase = "alone";
      this.isAlone = true;
    }
    if ((this.phase === "starting" || this.phase === "alone") && areUp) {
      const isWatched = this.isAlone || before.some(({ isUp }) => isUp);
      if (this.release.observeMs === 0 || !isWatched) return this.promote();
      this.phase = "observing";
      this.#observeUntil = now + this.release.observeMs;
      this.#sampleAt = Math.min(now + SAMPLE_MS, this.#observeUntil);
      for (const slot of [...fresh, ...before]) slot.observe();
    }
    if (this.phase !== "observing") return undefined;
    const reason = worsening(before, fresh, this.elsewhere) ?? hanging(before, fresh);
    if (reason !== undefined) return this.abort(reason);
    if (now >= this.#sampleAt) return this.#sample(fresh, now);
    if (!this.#isLastSample || !areUp || !fresh.every(({ hasReported }) => hasReported)) return undefined;
    const unserved = unservedCalls(before, fresh, this.elsewhere);
    if (unserved > 0 && now < this.#observeUntil + DOUBT_MS_MAX) {
      this.#isLastSample = false;
      this.#sampleAt = now + SAMPLE_MS;
      return undefined;
    }
    if (unserved < UNSERVED_CALLS_MIN) return this.promote();
    return this.abort(`it has served none of its ${unserved} calls, while the release before served its own`);
  }

  /** When time alone changes something. */
  nextAt(): number {
    return this.phase === "observing" ? this.#sampleAt : Infinity;
  }

  /** Leaves out a time in which nobody could listen. */
  postpone(lostMs: number): void {
    this.#observeUntil += lostMs;
    this.#sampleAt += lostMs;
  }

  #sample(fresh: readonly Slot[], now: number): { readonly kind: "ask" } {
    this.#isLastSample = now >= this.#observeUntil;
    this.#sampleAt = this.#isLastSample ? Infinity : Math.min(now + SAMPLE_MS, this.#observeUntil);
    for (const slot of fresh) slot.hasReported = false;
    return { kind: "ask" };
  }
}

/** Why the new release is worse, if it is: compared with the old one at the same time, or else with its past. */
function worsening(
  before: readonly Slot[],
  fresh: readonly Slot[],
  elsewhere: CallCounts | undefined,
): string | undefined {
  const after = sum(fresh.map(({ load }) => load));
  if (after.errors < ERRORS_MIN) return undefined;
  const meanwhile = sum([...before.map((slot) => slot.observed()), elsewhere]);
  const usual = meanwhile.calls > 0 ? meanwhile : sum(before.map(({ load }) => load));
  if (!errorRateJumped(usual, after)) return undefined;
  return `${after.errors} of its ${after.calls} calls failed; of the release before, ${usual.errors} of ${usual.calls}`;
}

/** Why the new release is worse, if more of its visitors give up waiting than those of the old one at the same time. */
function hanging(before: readonly Slot[], fresh: readonly Slot[]): string | undefined {
  if ([...before, ...fresh].some((slot) => slot.unanswered() === undefined)) return undefined;
  const countsOf = (slots: readonly Slot[]): CallCounts =>
    sum(slots.map((slot) => ({ calls: slot.observed().calls, errors: slot.unanswered()! })));
  const [usual, after] = [countsOf(before), countsOf(fresh)];
  if (usual.calls === 0 || !errorRateJumped(usual, after)) return undefined;
  return `${after.errors} of its ${after.calls} requests had no answer until their visitors gave up; ` +
    `of the release before, ${usual.errors} of ${usual.calls}`;
}

/** How many calls the new release has had, if each has failed or still waits while the old one serves most of its own. */
function unservedCalls(before: readonly Slot[], fresh: readonly Slot[], elsewhere: CallCounts | undefined): number {
  const waiting = (slots: readonly Slot[]): number =>
    slots.reduce((total, { load }) => total + (load?.inFlight ?? 0), 0);
  const after = sum(fresh.map(({ load }) => load));
  const meanwhile = sum([...before.map((slot) => slot.observed()), elsewhere]);
  const hasServed = after.calls > after.errors + waiting(fresh);
  return hasServed || meanwhile.calls <= 2 * (meanwhile.errors + waiting(before)) ? 0 : after.calls;
}

function sum(counts: readonly (CallCounts | undefined)[]): CallCounts {
  const of = (pick: (counts: CallCounts) => number) =>
    counts.reduce((total, each) => total + (each === undefined ? 0 : pick(each)), 0);
  return { calls: of(({ calls }) => calls), errors: of(({ errors }) => errors) };
}
