import { backoffMs, HOUR, MINUTE, SECOND } from "../../../base/mod.ts";
import { type Message, type Problem, ProblemWatch, toldBy } from "./problem_watch.ts";
import { type Destination, mergeStates, nextClock, type SharedState, type Told } from "./shared_state.ts";

/** The pause between two rounds. */
export const ROUND_MS: number = 10 * SECOND;
/** A node becomes a sender after this long without a claim from another node. */
const TAKEOVER_MS = 3 * ROUND_MS;
/** A longer gap between two observations, as after a suspension, resets the sender's watch. */
const GAP_MS_MAX = 3 * ROUND_MS;
/** The minimum time between heartbeats, chosen so that they fall on the round nearest to a minute. */
const HEARTBEAT_MS = MINUTE - ROUND_MS / 2;
const RETRY_MS_MAX = 5 * MINUTE;
const RETRY_AFTER_MS_MAX = 1 * HOUR;
/**
 * After this many unanswered requests, a sender ranks below the other nodes for `DEMOTED_MS`, since they may reach the
 * URL.
 */
const DEMOTING_FAILURES = 3;
const DEMOTED_MS = 1 * HOUR;

/** This node, and its clocks. */
export interface NotifyEnvironment {
  /** `managed` is the number of nodes whose problems this node may ask for. */
  self(): { readonly id: string; readonly name: string; readonly managed: number };
  steadyMs(): number;
  wallMs(): number;
}

/** The request and the answer between two nodes. */
export interface Exchange {
  readonly state: SharedState;
  /** The node's claim to be the sender; null if it is not. */
  readonly claim: { readonly id: string; readonly name: string; readonly rank: number } | null;
}

/** A request that is due. A heartbeat has no message. */
export interface Post {
  readonly destination: Destination;
  readonly message?: Message;
}

/** The result of a request. */
export interface Outcome {
  readonly error: string | null;
  readonly isAnswered: boolean;
  readonly retryAfterMs?: number | undefined;
}

/**
 * The notification state machine of one node. Each round calls `elect`; the sender then exchanges with each peer, and
 * calls `observe` and `onPosted`.
 */
export class NotifyCore {
  #state: SharedState;
  #isSender = false;
  #heard: { readonly name: string | null; readonly atMs: number };
  #watch: ProblemWatch | undefined;
  #observedAtMs = -Infinity;
  #demotedUntilMs = -Infinity;
  readonly #attempts = new Map<string, { readonly failures: number; readonly nextAtMs: number }>();

  constructor(state: SharedState, private readonly environment: NotifyEnvironment) {
    this.#state = state;
    this.#heard = { name: null, atMs: environment.steadyMs() };
  }

  get state(): SharedState {
    return this.#state;
  }

  /** The name of the sender; null before this node has heard of one. */
  get sender(): string | null {
    return this.#isSender ? this.environment.self().name : this.#heard.name;
  }

  get exchange(): Exchange {
    const { id, name } = this.environment.self();
    return { state: this.#state, claim: this.#isSender ? { id, name, rank: this.#rank() } : null };
  }

  /** Returns whether this node sends. With `isFirst` no other sender can exist, so it does not wait for a claim. */
  elect(isFirst: boolean): boolean {
    return this.#isSender ||= isFirst || this.environment.steadyMs() - this.#heard.atMs >= TAKEOVER_MS;
  }

  merge(state: SharedState): void {
    this.#state = mergeStates(this.#state, state);
  }

  /**
   * Merges a peer's state, and yields to its claim unless that has a lower rank. Between senders of equal rank, the
   * smaller id wins.
   */
  onExchange({ state, claim }: Exchange): void {
    this.merge(state);
    if (claim === null || claim.rank < this.#rank()) return;
    if (this.#isSender && claim.rank === this.#rank() && this.environment.self().id < claim.id) return;
    this.#isSender = false;
    this.#watch = undefined;
    this.#heard = { name: claim.name, atMs: this.environment.steadyMs() };
  }

  /** Records the current problems, and returns the requests that are due. */
  observe(problems: readonly Problem[]): Post[] {
    if (!this.#isSender) return [];
    const nowMs = this.environment.steadyMs();
    if (nowMs - this.#observedAtMs > GAP_MS_MAX) this.#watch = undefined;
    this.#observedAtMs = nowMs;
    const watch = this.#watch ??= new ProblemWatch(nowMs);
    watch.observe(problems, nowMs);
    const end = (one: Told): Told => ({ ...one, state: "ended", clock: nextClock(one, this.environment.wallMs()) });
    for (const one of this.#state.destinations) this.#update({ ...one, told: watch.outlasted(one.told).map(end) });
    return this.#state.destinations.flatMap((destination): Post[] => {
      const isDue = nowMs >= (this.#attempts.get(destination.id)?.nextAtMs ?? nowMs);
      if (destination.kind === "heartbeat") return isDue && watch.isWell ? [{ destination }] : [];
      const message = watch.messageFor(destination.id, destination.told);
      return isDue && message !== undefined ? [{ destination, message }] : [];
    });
  }

  onPosted({ destination, message }: Post, { error, isAnswered, retryAfterMs = 0 }: Outcome): void {
    const [nowMs, wallMs] = [this.environment.steadyMs(), this.environment.wallMs()];
    const failures = error === null ? 0 : (this.#attempts.get(destination.id)?.failures ?? 0) + 1;
    const [restMs, retryMsMax] = message === undefined ? [HEARTBEAT_MS, HEARTBEAT_MS] : [0, RETRY_MS_MAX];
    const waitMs = error === null
      ? restMs
      : Math.max(backoffMs(failures, ROUND_MS, retryMsMax), Math.min(retryAfterMs, RETRY_AFTER_MS_MAX));
    this.#attempts.set(destination.id, { failures, nextAtMs: nowMs + waitMs });
    if (!isAnswered && failures >= DEMOTING_FAILURES) this.#demotedUntilMs = nowMs + DEMOTED_MS;
    this.setError(destination, error);
    if (error === null && message) this.#update({ ...destination, told: toldBy(message, destination.told, wallMs) });
  }

  /** Records the result of the last request. An unchanged one leaves the state as it is, so a heartbeat writes no file. */
  setError(destination: Destination, error: string | null): void {
    if (error === destination.error) return;
    this.#update({ ...destination, error, clock: nextClock(destination, this.environment.wallMs()) });
  }

  #update(destination: Destination): void {
    this.merge({ destinations: [destination], removed: [] });
  }

  #rank(): number {
    return 2 * this.environment.self().managed + Number(this.environment.steadyMs() >= this.#demotedUntilMs);
  }
}
