import { notStartedError, setBounded } from "../../base/mod.ts";

/** An instance holds this many events of one handler at most, running or waiting. The others stay on disk. */
export const EVENTS_AHEAD_MAX = 64;

/** The maximum number of remembered events whose handler has succeeded after the end of its call. */
const LATE_SUCCESSES_MAX = 1024;

/** A call that delivers an event. */
export interface Delivery {
  /** Called when no earlier event with the same key is running any more. */
  onKeyFree(): void;
}

/**
 * Lets one event of a key run at a time, in the order of arrival. The agent keeps this order, too, but it forgets a running
 * event when it restarts. Only the instance knows when the handler has really returned. An event without a key has its id
 * as the key, so that it never runs beside an earlier attempt.
 *
 * A handler that never returns keeps its key until a restart. Freeing the key would run two of its events at once.
 */
export class EventSequencer {
  /** The key of each event that runs or waits. */
  readonly #keys = new Map<Delivery, string>();
  /** The deliveries of each key in order. Only the first may run. */
  readonly #queues = new Map<string, Delivery[]>();
  /** The handlers that still run after the end of their call, with the time of that end. Oldest first. */
  readonly #abandoned = new Map<Delivery, number>();
  /** The ids of the events whose handler has succeeded without the agent learning of it. */
  readonly #lateSuccesses = new Map<string, true>();

  constructor(private readonly method: string, private readonly keyOf: (event: unknown) => string | undefined) {}

  /**
   * Throws RESOURCE_EXHAUSTED, marked as not started, if `EVENTS_AHEAD_MAX` events already run or wait. The `abandoned`
   * handlers, whose calls have ended, do not count.
   */
  admit(abandoned: number): void {
    if (this.#keys.size - abandoned < EVENTS_AHEAD_MAX) return;
    throw notStartedError(
      "RESOURCE_EXHAUSTED",
      `delivering to ${this.method}: it has ${EVENTS_AHEAD_MAX} events already`,
      { retryable: true, data: { limit: "EVENTS_AHEAD_MAX" } },
    );
  }

  /** Lets the delivery run now, or when the earlier ones of its key have left. */
  enter(delivery: Delivery, id: string, event: unknown): void {
    const key = this.keyOf(event) ?? id;
    this.#keys.set(delivery, key);
    const queue = this.#queues.get(key);
    if (queue !== undefined) return void queue.push(delivery);
    this.#queues.set(key, [delivery]);
    delivery.onKeyFree();
  }

  /** Records that a delivery's call has ended while its handler is still running. */
  abandon(delivery: Delivery, now: number): void {
    this.#abandoned.set(delivery, now);
  }

  /** Records that an abandoned handler has succeeded, so that the event's next attempt does not repeat the work. */
  noteLateSuccess(id: string): void {
    setBounded(this.#lateSuccesses, id, true, LATE_SUCCESSES_MAX);
  }

  /** Whether an earlier attempt of the event has succeeded. */
  hasSucceeded(id: string): boolean {
    return this.#lateSuccesses.has(id);
  }

  /** Whether an earlier event of its key keeps the delivery from running. */
  isBehind(delivery: Delivery): boolean {
    const key = this.#keys.get(delivery);
    return key !== undefined && this.#queues.get(key)![0] !== delivery;
  }

  /**
   * Returns how long abandoned handlers have blocked a waiting delivery, by holding its key or all `places` slots.
   * Undefined if they do not block it.
   */
  stuckMs(delivery: Delivery, places: number, now: number): number | undefined {
    const since = this.isBehind(delivery)
      ? this.#abandoned.get(this.#queues.get(this.#keys.get(delivery)!)![0]!)
      : [...this.#abandoned.values()][Math.ceil(places) - 1];
    return since === undefined ? undefined : Math.round(now - since);
  }

  /** Releases a delivery's key when its handler has returned or will never run. Idempotent. */
  leave(delivery: Delivery): void {
    const key = this.#keys.get(delivery);
    this.#keys.delete(delivery);
    this.#abandoned.delete(delivery);
    if (key === undefined) return;
    const queue = this.#queues.get(key)!;
    const place = queue.indexOf(delivery);
    queue.splice(place, 1);
    if (queue.length === 0) this.#queues.delete(key);
    else if (place === 0) queue[0]!.onKeyFree();
  }
}
