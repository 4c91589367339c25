import { CellError, MS, SECOND } from "../../base/mod.ts";
import { PRIORITIES, type Priority } from "../../net/wire/mod.ts";

/** A queue counts as a standing queue, and not as a burst, once a call has waited this long. */
export const STANDING_MS = 1 * SECOND;
/** A queue is overloaded when it has grown in two periods of this length in a row, and stays so for two more. */
export const GROWTH_PERIOD_MS = 250 * MS;
/** The minimum increase in a period, in calls, that counts as growth. */
const GROWTH_MIN = 4;
/** A call that is cancelled with less than this fraction of its time left counts as lost to its deadline. */
const LATE_SHARE = 0.1;
/** The bounds of the retry delay in a refusal, which is a quarter of the time that the refused call has waited. */
const RETRY_AFTER_MS = { min: 10 * MS, max: 1 * SECOND };

/** A call that has to wait for its turn. Times are milliseconds of `performance.now`. */
export interface Waiting {
  readonly priority: Priority | undefined;
  readonly arrivedAt: number;
  readonly deadlineAt: number;
  /** Refuses the call with an error that marks it as not started. */
  shed(error: CellError): void;
  /** Fails the call because its deadline has passed. */
  onDeadline(): void;
}

/** The options of a `CallQueue`. */
export interface CallQueueOptions {
  /** Describes for errors why calls are waiting: "calling hello: 4 calls run". */
  describe(): string;
  readonly callsMax: number;
  /** If set, calls of one priority keep their order, and the queue never holds more than `callsMax`. */
  readonly isStrict: boolean;
}

/**
 * A priority queue of waiting calls, with load shedding.
 *
 * Within a priority the queue is FIFO, so a batch that the server can finish in time loses nothing. Under overload it
 * is LIFO: some calls are lost anyway, and the others should be fast. A queue is overloaded while it keeps growing or
 * loses calls. When it is full and a call has waited for `STANDING_MS`, the oldest call of the lowest priority is shed.
 */
export class CallQueue<W extends Waiting> {
  size = 0;
  /** How many calls were refused. */
  shedCalls = 0;
  /** The waiting calls: one list for each priority, in order of arrival. */
  private readonly lanes: W[][] = PRIORITIES.map(() => []);
  private overloadedUntil = -Infinity;
  private period = { beganAt: -Infinity, size: 0, hasGrown: false };

  constructor(private readonly options: CallQueueOptions) {}

  /** Adds a call, and sheds it or another one if the queue is full. */
  add(call: W, now: number): void {
    this.laneOf(call).push(call);
    this.size++;
    const { callsMax, isStrict } = this.options;
    if (isStrict) {
      if (this.size > callsMax) this.shed(this.lanes.find(({ length }) => length > 0)!.pop()!, undefined);
      return;
    }
    this.watchGrowth(now);
    const stands = ([oldest]: readonly W[]): boolean => oldest !== undefined && now - oldest.arrivedAt >= STANDING_MS;
    const refuseOldest = (lane: W[]): void => {
      const waitedMs = now - lane[0]!.arrivedAt;
      this.shed(lane.shift()!, Math.min(RETRY_AFTER_MS.max, Math.max(RETRY_AFTER_MS.min, waitedMs / 4)));
    };
    // Shed low-priority calls that have waited for `STANDING_MS`, even if the queue is not full.
    while (stands(this.lanes[0]!)) refuseOldest(this.lanes[0]!);
    while (this.size > callsMax && this.lanes.some(stands)) {
      this.onLoss(now);
      refuseOldest(this.lanes.find(({ length }) => length > 0)!);
    }
  }

  /**
   * Removes and returns the next call to run; undefined if none is left. Calls past their deadline fail without
   * running.
   */
  take(now: number): W | undefined {
    while (this.size > 0) {
      const lane = this.lanes.findLast(({ length }) => length > 0)!;
      const call = (now < this.overloadedUntil && !this.options.isStrict ? lane.pop() : lane.shift())!;
      this.size--;
      if (call.deadlineAt > now) return call;
      this.onLoss(now);
      call.onDeadline();
    }
    return undefined;
  }

  /** Removes a waiting call. Returns false if it is not in the queue. */
  withdraw(call: W, now: number): boolean {
    const lane = this.laneOf(call);
    const index = lane.indexOf(call);
    if (index === -1) return false;
    lane.splice(index, 1);
    this.size--;
    if (call.deadlineAt - now < LATE_SHARE * (call.deadlineAt - call.arrivedAt)) this.onLoss(now);
    return true;
  }

  private laneOf({ priority = "medium" }: W): W[] {
    return this.lanes[PRIORITIES.indexOf(priority)]!;
  }

  private watchGrowth(now: number): void {
    const { beganAt, size, hasGrown: hadGrown } = this.period;
    if (now - beganAt < GROWTH_PERIOD_MS) return;
    const hasGrown = now - beganAt < 2 * GROWTH_PERIOD_MS && this.size >= size + GROWTH_MIN;
    if (hasGrown && hadGrown) this.onLoss(now);
    this.period = { beganAt: now, size: this.size, hasGrown };
  }

  private onLoss(now: number): void {
    this.overloadedUntil = now + 2 * GROWTH_PERIOD_MS;
  }

  private shed(call: W, retryAfterMs: number | undefined): void {
    this.size--;
    this.shedCalls++;
    const rest = retryAfterMs === undefined ? {} : { retryAfterMs: Math.round(retryAfterMs) };
    call.shed(
      new CellError("RESOURCE_EXHAUSTED", `${this.options.describe()} and ${this.size} wait already`, {
        retryable: true,
        data: { started: false, limit: "queuedCallsMax", ...rest },
      }),
    );
  }
}
