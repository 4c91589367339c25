import { MS, SECOND } from "../../base/mod.ts";
import { type CallCounts, errorRateJumped, ERRORS_MIN } from "./error_rate.ts";
import type { Slot } from "./slot.ts";
import type { ReleaseSpec } from "./service_spec.ts";
import { type FailedInstance, type Failure } from "./effect.ts";

/** The state from which a rollout judges its candidate release. */
export interface Evidence {
  /** The instance slots of the candidate, the new release that is on trial. */
  readonly fresh: readonly Slot[];
  /** The slots of the releases that the candidate would replace. */
  readonly before: readonly Slot[];
  /** The candidate's desired instance count. */
  readonly wanted: number;
  /** Whether the old instances must exit before the candidate starts. */
  readonly isAfter: boolean;
}

/**
 * How often instances are polled for their call counts while releases are compared. With heartbeats alone, a broken
 * release would fail calls for seconds. A poll costs each side about 0.2 ms.
 */
export const SAMPLE_MS = 250 * MS;

/**
 * The error rate below which a release is not compared with stopped instances. It starts cold and gets all calls that
 * have waited, and a rollback would be a second outage.
 */
const COLD_ERROR_RATE_MAX = 0.25;

/**
 * The extra observation time for a candidate that has received calls and served none. With few callers, evidence comes
 * slowly.
 */
export const DOUBT_MS_MAX = 15 * SECOND;
/** A candidate that has served no call after `DOUBT_MS_MAX` is aborted if it has received at least this many. */
const UNSERVED_CALLS_MIN = 3;

/** The result of a rollout, which is reported to the driver once. */
export type RolloutResult = { readonly kind: "promote" } | { readonly kind: "abort" } & Failure;

/**
 * The state machine that promotes or aborts one candidate release.
 *
 *     starting ──all up──▶ observing ──time is over──▶ promoted
 *      │ │  └──nothing that it replaces runs─────────────▲
 *      │ └─all held─▶ alone ──all up──▶ observing
 *      └──────────────┴───┬────────────────┘
 *                         ▼ a start fails, a process ends, too many errors
 *                      aborted
 *
 * If old and new cannot run together, the candidate is "alone" once its processes are ready: the old instances are
 * stopped, and are restarted if it fails. It is compared with the counts that they had when they were stopped.
 *
 * "promoted" and "aborted" are final: the driver stores the result and passes a new spec. The observation ends only
 * when every instance of the candidate has reported its final call counts, so that no release is promoted unmeasured.
 */
export class Rollout {
  phase: "starting" | "alone" | "observing" | "promoted" | "aborted" = "starting";
  /** Whether the old releases were stopped to make way for the candidate. */
  isAlone = false;
  /**
   * The previous release's call counts on other nodes. Callers may prefer those nodes, which leaves no local calls to
   * compare with.
   */
  elsewhere: CallCounts | undefined;
  /** The call counts of the old instances, if they were stopped to make way for the candidate. */
  #stopped: CallCounts | undefined;
  #observeUntil = Infinity;
  /** When the instances are next polled for their call counts. */
  #sampleAt = Infinity;
  /** Whether the last poll was at or after the end of the observation. */
  #isLastSample = false;

  constructor(readonly release: ReleaseSpec) {}

  get isDecided(): boolean {
    return this.phase === "promoted" || this.phase === "aborted";
  }

  promote(): RolloutResult {
    this.phase = "promoted";
    return { kind: "promote" };
  }

  abort(reason: string, instance?: FailedInstance): RolloutResult {
    this.phase = "aborted";
    this.isAlone = false;
    return { kind: "abort", reason, instance };
  }

  /** Advances the rollout. Returns its result, or "ask" if all instances must be polled for their call counts. */
  step(evidence: Evidence, now: number): RolloutResult | { readonly kind: "ask" } | undefined {
    const { fresh, before, wanted, isAfter } = evidence;
    const areAll = fresh.length >= wanted;
    const areUp = areAll && fresh.every(({ isUp, hasSettled }) => isUp && hasSettled);
    const isHeld = ({ phase }: Slot): boolean => phase === "held";
    const areReady = areAll && fresh.some(isHeld) && fresh.every((slot) => slot.isUp || isHeld(slot));
    if (!this.isAlone && isAfter && areReady) {
      this.phase = "alone";
      this.isAlone = true;
      this.#stopped = baseline(before);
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
    const stopped = this.#stoppedToCompare(fresh);
    const reason = worsening(before, fresh, stopped ?? this.elsewhere) ?? hanging(before, fresh);
    if (reason !== undefined) return this.abort(reason);
    if (now >= this.#sampleAt) return this.#sample(fresh, now);
    if (!this.#isLastSample || !areUp || !fresh.every(({ hasReported }) => hasReported)) return undefined;
    const unserved = stopped === undefined
      ? unservedCalls(before, fresh, this.elsewhere)
      : unservedCallsAlone(stopped, fresh);
    if (unserved > 0 && now < this.#observeUntil + DOUBT_MS_MAX) {
      this.#isLastSample = false;
      this.#sampleAt = now + SAMPLE_MS;
      return undefined;
    }
    if (unserved < UNSERVED_CALLS_MIN) return this.promote();
    return this.abort(`it has served none of its ${unserved} calls, while the release before served its own`);
  }

  /** Returns the time of the next poll; Infinity if none is scheduled. */
  nextAt(): number {
    return this.phase === "observing" ? this.#sampleAt : Infinity;
  }

  /** Shifts the deadlines by `lostMs`, a period in which the agent was not running. */
  postpone(lostMs: number): void {
    this.#observeUntil += lostMs;
    this.#sampleAt += lostMs;
  }

  /** Returns `#stopped`, unless other nodes have current counts or the candidate has few errors. */
  #stoppedToCompare(fresh: readonly Slot[]): CallCounts | undefined {
    const { calls, errors } = sum(fresh.map(({ load }) => load));
    // Until the last sample, pending calls may still succeed.
    const isFinal = this.#isLastSample && fresh.every(({ hasReported }) => hasReported);
    const counted = isFinal ? calls - waiting(fresh) : calls;
    return this.elsewhere?.calls || errors < COLD_ERROR_RATE_MAX * counted ? undefined : this.#stopped;
  }

  #sample(fresh: readonly Slot[], now: number): { readonly kind: "ask" } {
    this.#isLastSample = now >= this.#observeUntil;
    this.#sampleAt = this.#isLastSample ? Infinity : Math.min(now + SAMPLE_MS, this.#observeUntil);
    for (const slot of fresh) slot.hasReported = false;
    return { kind: "ask" };
  }
}

/**
 * Returns the counts of the slots' recent calls or of all their calls, whichever have the higher error rate. A candidate
 * is then blamed neither for an outage that began before it, nor for errors that the last few calls happened to lack.
 */
function baseline(slots: readonly Slot[]): CallCounts {
  const recent = sum(slots.map((slot) => slot.recent()));
  const all = sum(slots.map(({ load }) => load));
  return recent.errors * all.calls >= all.errors * recent.calls ? recent : all;
}

/**
 * Returns a reason if the new release has a higher error rate than the old one has now or, without current calls, had
 * earlier. `absent` has the counts of old instances that are stopped or on other nodes.
 */
function worsening(
  before: readonly Slot[],
  fresh: readonly Slot[],
  absent: CallCounts | undefined,
): string | undefined {
  const after = sum(fresh.map(({ load }) => load));
  if (after.errors < ERRORS_MIN) return undefined;
  const meanwhile = sum([...before.map((slot) => slot.observed()), absent]);
  const usual = meanwhile.calls > 0 ? meanwhile : sum(before.map(({ load }) => load));
  if (!errorRateJumped(usual, after)) return undefined;
  return `${after.errors} of its ${after.calls} calls failed; of the release before, ${usual.errors} of ${usual.calls}`;
}

/** Returns a reason if more clients give up waiting for the new release than for the old one. */
function hanging(before: readonly Slot[], fresh: readonly Slot[]): string | undefined {
  if ([...before, ...fresh].some((slot) => slot.unanswered() === undefined)) return undefined;
  const countsOf = (slots: readonly Slot[]): CallCounts =>
    sum(slots.map((slot) => ({ calls: slot.observed().calls, errors: slot.unanswered()! })));
  const usual = countsOf(before);
  const after = countsOf(fresh);
  if (usual.calls === 0 || !errorRateJumped(usual, after)) return undefined;
  return `${after.errors} of its ${after.calls} requests had no answer until their visitors gave up; ` +
    `of the release before, ${usual.errors} of ${usual.calls}`;
}

/**
 * Returns the new release's call count if all those calls failed or are still pending, while the old release serves
 * most of its calls. Otherwise returns 0.
 */
function unservedCalls(before: readonly Slot[], fresh: readonly Slot[], elsewhere: CallCounts | undefined): number {
  const after = sum(fresh.map(({ load }) => load));
  const meanwhile = sum([...before.map((slot) => slot.observed()), elsewhere]);
  const hasServed = after.calls > after.errors + waiting(fresh);
  return hasServed || meanwhile.calls <= 2 * (meanwhile.errors + waiting(before)) ? 0 : after.calls;
}

/**
 * Like `unservedCalls`, but counts only failed calls, and none if most calls are pending. The clients of a stopped
 * instance reopen their streams and connections, which a good release keeps pending.
 */
function unservedCallsAlone(stopped: CallCounts, fresh: readonly Slot[]): number {
  const { calls, errors } = sum(fresh.map(({ load }) => load));
  const mayServe = calls > errors + waiting(fresh) || waiting(fresh) > errors;
  return mayServe || stopped.calls <= 2 * stopped.errors ? 0 : errors;
}

function waiting(slots: readonly Slot[]): number {
  return slots.reduce((total, { load }) => total + (load?.inFlight ?? 0), 0);
}

function sum(counts: readonly (CallCounts | undefined)[]): CallCounts {
  const of = (pick: (counts: CallCounts) => number) =>
    counts.reduce((total, each) => total + (each === undefined ? 0 : pick(each)), 0);
  return { calls: of(({ calls }) => calls), errors: of(({ errors }) => errors) };
}
