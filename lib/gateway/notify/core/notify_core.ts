import { backoffMs, HOUR, MINUTE, SECOND } from "../../../base/mod.ts";
import { type FindingGroup, type Message, ProblemWatch, toldBy } from "./problem_watch.ts";
import { type Destination, mergeStates, nextClock, type SharedState, type Told } from "./shared_state.ts";

/** The pause between two rounds of checking the cluster for problems and sending notifications. */
export const ROUND_MS: number = 10 * SECOND;
/** A node takes over sending notifications if no other node has announced itself as the sender for this long. */
const TAKEOVER_MS = 3 * ROUND_MS;
/**
 * The maximum time between two checks for problems. After a longer gap, as when the machine was suspended, the sender
 * forgets how long each problem has lasted.
 */
const GAP_MS_MAX = 3 * ROUND_MS;
/**
 * The minimum time between requests to a heartbeat URL. It is half a round short of a minute, so that they fall on the
 * round nearest to a minute.
 */
const HEARTBEAT_MS = MINUTE - ROUND_MS / 2;
const RETRY_MS_MAX = 5 * MINUTE;
const RETRY_AFTER_MS_MAX = 1 * HOUR;
/**
 * After this many unanswered webhook requests, the sending node lowers its rank for `DEMOTED_MS`, so that another node,
 * which may reach the URL, takes over.
 */
const DEMOTING_FAILURES = 3;
const DEMOTED_MS = 1 * HOUR;

/** Gives `NotifyCore` this node's identity and clocks. */
export interface NotifyEnvironment {
  /** `managed` is the number of nodes whose problems this node may ask for. */
  self(): { readonly id: string; readonly name: string; readonly managed: number };
  steadyMs(): number;
  wallMs(): number;
}

/**
 * The message with which two nodes sync their notification state and agree on the sender. Request and reply have this
 * same form.
 */
export interface Exchange {
  readonly state: SharedState;
  /** The node's claim to be the one that sends notifications; null if it is not the sender. */
  readonly claim: { readonly id: string; readonly name: string; readonly rank: number } | null;
}

/** A webhook request that is due. A request to a heartbeat URL has no `message`. */
export interface Post {
  readonly destination: Destination;
  readonly message?: Message;
}

/** The result of a webhook request. */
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

  /** The name of the node that sends the notifications; null until this node knows of one. */
  get sender(): string | null {
    return this.#isSender ? this.environment.self().name : this.#heard.name;
  }

  get exchange(): Exchange {
    const { id, name } = this.environment.self();
    return { state: this.#state, claim: this.#isSender ? { id, name, rank: this.#rank() } : null };
  }

  /**
   * Makes this node the sender of notifications if no other has claimed that for `TAKEOVER_MS`, and returns whether it
   * is the sender. `isFirst` skips the wait, because no other sender can exist.
   */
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
  observe(problems: readonly FindingGroup[]): Post[] {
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
    const nowMs = this.environment.steadyMs();
    const wallMs = this.environment.wallMs();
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
