import { MS } from "../../base/mod.ts";
import { CallQueue, type Waiting } from "./call_queue.ts";
import { ConcurrencyLimit } from "./adaptive_concurrency_limit.ts";

/**
 * The interval at which an adaptive limit is reviewed while calls wait. The running calls may be long polls, or may
 * depend on the waiting calls.
 */
export const REVIEW_MS = 500 * MS;

/** A call that passes through a `MethodLimiter`. */
export interface Gated extends Waiting {
  /** Called when the call is queued. */
  hold(): void;
  /** Called when the call may run. */
  run(): void;
}

/** Lets a limited number of a method's calls run at once; further ones wait in a `CallQueue`. */
export class MethodLimiter {
  private admitting = false;
  private queue: CallQueue<Gated> | undefined;
  private readonly adaptive: ConcurrencyLimit | undefined;
  private endedCalls = 0;
  private watchdog: ReturnType<typeof setTimeout> | undefined;
  /** How many calls may run now; Infinity without a limit. */
  limit: number;

  /** `maxConcurrency` is the method's fixed limit, or "adaptive" for a limit that follows its latency. */
  constructor(
    private readonly method: string,
    maxConcurrency: number | "adaptive",
    private readonly queuedCallsMax: number,
    /** The number of calls that are already running. */
    private running = 0,
  ) {
    this.adaptive = maxConcurrency === "adaptive" ? new ConcurrencyLimit() : undefined;
    this.limit = maxConcurrency === "adaptive" ? Infinity : maxConcurrency;
  }

  get queuedCalls(): number {
    return this.queue?.size ?? 0;
  }

  get shedCalls(): number {
    return this.queue?.shedCalls ?? 0;
  }

  /**
   * Runs the call at once if a slot is free. Otherwise queues it until a running call ends; an overloaded queue may
   * reject it.
   */
  enter(call: Gated): void {
    if (this.running >= this.limit || (this.queue !== undefined && this.queue.size > 0)) return this.hold(call);
    this.running++;
    call.run();
  }

  private hold(call: Gated): void {
    this.queue ??= new CallQueue({
      describe: () => `calling ${this.method}: ${this.running} calls run`,
      callsMax: this.queuedCallsMax,
      isStrict: this.adaptive === undefined,
    });
    call.hold();
    this.queue.add(call, performance.now());
    if (this.adaptive !== undefined && this.watchdog === undefined) this.watch(this.adaptive);
    this.admit();
  }

  /** Records the latency of an asynchronous call. Call it just before `leave`. */
  measure(tookMs: number, now: number): void {
    if (this.adaptive === undefined) return;
    this.endedCalls++;
    this.adaptive.measure(tookMs, this.running, now);
    this.limit = this.adaptive.limit;
  }

  /** Releases the slot of a call that has ended. */
  leave(): void {
    this.running--;
    if (this.queue !== undefined) this.admit();
  }

  /** Removes a waiting call. Returns false if it is not in the queue. */
  withdraw(call: Gated): boolean {
    return this.queue?.withdraw(call, performance.now()) ?? false;
  }

  /** Starts waiting calls. It uses a loop and not recursion, because each call may end synchronously. */
  private admit(): void {
    if (this.admitting) return;
    this.admitting = true;
    while (this.running < this.limit && this.queuedCalls > 0) {
      const next = this.queue!.take(performance.now());
      if (next === undefined) break;
      this.running++;
      next.run();
    }
    this.admitting = false;
  }

  private watch(adaptive: ConcurrencyLimit): void {
    const { endedCalls } = this;
    this.watchdog = setTimeout(() => {
      this.watchdog = undefined;
      if (this.queuedCalls === 0) return;
      adaptive.review(this.endedCalls - endedCalls, REVIEW_MS, performance.now());
      this.limit = adaptive.limit;
      this.admit();
      if (this.queuedCalls > 0 && this.watchdog === undefined) this.watch(adaptive);
    }, REVIEW_MS);
    this.watchdog.unref();
  }
}
