import { availableParallelism } from "node:os";
import { MS } from "../../base/mod.ts";
import { drainMicrotasks, leaveProcessor, runnableThreads, yieldProcessor } from "../../host/sys/mod.ts";
import { type CoreHost, CoreSharing } from "./cpu_core_sharing.ts";
import { SpinPolicy } from "./spin_policy.ts";

/**
 * The longest time that the poller runs before it returns to the event loop, so that timers and other connections are
 * not delayed further.
 */
export const TURN_MS_MAX = 0.2 * MS;
/** How many records are handled between two clock reads, which cost as much as a small call's decoding. */
const RECORDS_PER_CLOCK_READ = 16;
/** The number of empty polling rounds between two clock reads. */
const QUIET_ROUNDS_PER_CLOCK_READ = 32;
/** The poller yields after this long without data, because the peer may be waiting for this core. */
const YIELD_AFTER_MS = 0.002 * MS;

/** One connection, as its poller sees it. */
export abstract class Polled {
  /** Decides how long to spin for this connection. Only the poller uses it. */
  readonly spinPolicy = new SpinPolicy();
  /** Whether the connection is polled in every round. Only the poller sets it. */
  isAwake = false;
  /** Nothing has arrived since the last poll. Owned by the poller. */
  isQuiet = false;
  /** The `movedBytes` when the connection last became quiet. Only the poller sets it. */
  movedBytesBefore = 0;

  /** Bytes ever sent and received. */
  abstract readonly movedBytes: number;
  /** Whether the process is waiting for data on this connection. Only then does the poller spin or poll for it. */
  abstract readonly isAwaited: boolean;
  /** Called when polling starts, so that the peer need not ring the doorbell. */
  abstract wakeUp(): void;
  /** Called after each round, to wake the peer once for everything that the round has sent. */
  abstract afterRound(): void;
  /** Handles a bounded number of received records, and returns that number; 0 if there was nothing to do. */
  abstract poll(): number;
  /** Requests the doorbell before sleeping. Returns false instead if there is work to do. */
  abstract sleep(): boolean;
}

/** The runtime functions that a `Poller` depends on. Tests supply their own. */
export interface PollerHost extends CoreHost {
  /** Runs something in the next turn of the event loop. */
  nextTurn(run: () => void): void;
  /** Runs a function in a microtask. */
  soon(run: () => void): void;
  /** Runs the pending microtasks. */
  drain(): void;
  /** Whether the other side can run while this one spins. */
  readonly hasOtherCore: boolean;
}

const CORES = availableParallelism();

const HOST: PollerHost = {
  now: () => performance.now(),
  nextTurn: (run) => void setImmediate(run),
  soon: queueMicrotask,
  yield: yieldProcessor,
  hasIdleCore: () => (runnableThreads() ?? Infinity) <= CORES,
  leaveCore: leaveProcessor,
  random: Math.random,
  drain: drainMicrotasks,
  hasOtherCore: CORES > 1,
};

/**
 * Polls the shared memory of all active connections of a process. A turn polls each connection in rounds and runs the
 * resulting microtasks, for as long as there is work but at most `TURN_MS_MAX`. For a quiet connection it first spins,
 * then polls once per event-loop tick, and finally sleeps until the doorbell, as the connection's `SpinPolicy` decides.
 * The poller does not run while all connections sleep.
 */
export class Poller {
  #awake: Polled[] = [];
  #isScheduled = false;
  #isAnswering = false;
  #inTurn = false;
  /** See `keepContext`. */
  #context: ((run: () => void) => void) | undefined;
  readonly #turn = () => {
    this.#isScheduled = false;
    this.#run();
  };
  readonly #answer = () => {
    this.#isAnswering = false;
    this.#run();
  };
  readonly #pollAll = () => this.#retire(this.#rounds());

  /** Yields the CPU core to the peer. All code in this process that busy-waits shares this object. */
  readonly core: CoreSharing;

  constructor(private readonly host: PollerHost = HOST) {
    this.core = new CoreSharing(host);
  }

  /** Whether the running code was triggered by a polling round, so that `afterRound` will follow. */
  get isInTurn(): boolean {
    return this.#inTurn;
  }

  /**
   * Makes all turns run in the async context of the first call to this method. Otherwise handlers would run in the
   * context of whichever code woke the poller, and see another call's state.
   */
  keepContext(): void {
    this.#context ??= process.getBuiltinModule("node:async_hooks").AsyncLocalStorage.snapshot();
  }

  /**
   * Announces that a reply is expected. Starts polling if that is worthwhile; otherwise the doorbell will signal the
   * reply.
   */
  expect(polled: Polled): void {
    if (!polled.isAwake && this.host.hasOtherCore && polled.spinPolicy.isTrusted) this.wake(polled);
  }

  /** Starts polling a connection from the next turn on. */
  wake(polled: Polled): void {
    this.#markAwake(polled);
    if (!this.#isScheduled && !this.#inTurn) this.#schedule();
  }

  /** Handles a wake-up signal from the peer. It polls in a microtask, once for all signals that arrived together. */
  answer(polled: Polled): void {
    if (!polled.isAwake) polled.spinPolicy.onDoorbell(this.host);
    this.#markAwake(polled);
    if (this.#isScheduled || this.#isAnswering || this.#inTurn) return;
    this.#isAnswering = true;
    this.host.soon(this.#answer);
  }

  /** Stops polling a connection. */
  forget(polled: Polled): void {
    polled.isAwake = false;
  }

  #markAwake(polled: Polled): void {
    if (polled.isAwake) return;
    polled.isAwake = true;
    // The poller was not spinning while this connection slept, so the spin policy must not count the wait for the first
    // data after the wake-up.
    polled.isQuiet = false;
    polled.wakeUp();
    this.#awake.push(polled);
  }

  #schedule(): void {
    this.#isScheduled = true;
    this.host.nextTurn(this.#turn);
  }

  #run(): void {
    this.#inTurn = true;
    try {
      if (this.#context === undefined) this.#pollAll();
      else this.#context(this.#pollAll);
    } finally {
      this.#inTurn = false;
      if (this.#awake.length > 0 && !this.#isScheduled) this.#schedule();
    }
  }

  /** Polls until it is time to return to the event loop. Returns the approximate current time. */
  #rounds(): number {
    const { host } = this;
    let nowMs = host.now();
    const endMs = nowMs + TURN_MS_MAX;
    let spinUntilMs = 0;
    let yieldFromMs = 0;
    let records = 0;
    let quietRounds = 0;
    let hasHandled = false;
    for (;;) {
      const handled = this.#round(nowMs);
      if (handled > 0) {
        quietRounds = 0;
        hasHandled = true;
        host.drain();
        for (const polled of this.#awake) if (polled.isAwake) polled.afterRound();
        records += handled;
        if (records < RECORDS_PER_CLOCK_READ) continue;
        records = 0;
        nowMs = host.now();
      } else {
        if (quietRounds === 0) {
          nowMs = host.now();
          spinUntilMs = this.#quiet(nowMs);
          yieldFromMs = this.core.isShared ? nowMs : nowMs + YIELD_AFTER_MS;
        } else if (quietRounds % QUIET_ROUNDS_PER_CLOCK_READ === 0) {
          nowMs = nowMs >= yieldFromMs ? this.core.yieldCore() : host.now();
        }
        quietRounds++;
        if (nowMs >= spinUntilMs) {
          if (!hasHandled) this.core.yieldCore();
          return nowMs;
        }
      }
      if (nowMs >= endMs) return nowMs;
    }
  }

  /** Polls each connection once, and returns the number of records handled. */
  #round(nowMs: number): number {
    const awake = this.#awake;
    let records = 0;
    for (let index = 0; index < awake.length; index++) {
      const polled = awake[index]!;
      if (!polled.isAwake) continue;
      const handled = polled.poll();
      records += handled;
      if (handled === 0 || !polled.isQuiet) continue;
      polled.isQuiet = false;
      polled.spinPolicy.onArrival(nowMs);
    }
    return records;
  }

  /** Marks the connections that have become quiet, and returns the time until which any is worth spinning for. */
  #quiet(nowMs: number): number {
    let spinUntilMs = 0;
    for (const polled of this.#awake) {
      if (!polled.isAwake) continue;
      if (!polled.isQuiet) {
        const { movedBytes } = polled;
        polled.isQuiet = true;
        polled.spinPolicy.onQuiet(nowMs, movedBytes - polled.movedBytesBefore);
        polled.movedBytesBefore = movedBytes;
      }
      if (polled.isAwaited && polled.spinPolicy.spinUntilMs > spinUntilMs) spinUntilMs = polled.spinPolicy.spinUntilMs;
    }
    return this.host.hasOtherCore ? spinUntilMs : 0;
  }

  /** Puts connections to sleep on which no data is expected soon. */
  #retire(nowMs: number): void {
    const awake = this.#awake;
    let kept = 0;
    for (let index = 0; index < awake.length; index++) {
      const polled = awake[index]!;
      if (!polled.isAwake) continue;
      if (this.#isExpected(polled, nowMs)) awake[kept++] = polled;
      else if (!polled.sleep()) awake[kept++] = polled;
      else polled.isAwake = false;
    }
    awake.length = kept;
  }

  /** Whether it is worth staying awake for a connection. */
  #isExpected({ isQuiet, isAwaited, spinPolicy }: Polled, nowMs: number): boolean {
    if (!isQuiet) return true;
    if (!isAwaited || !this.host.hasOtherCore || !spinPolicy.isTrusted) return false;
    if (nowMs < spinPolicy.waitUntilMs) return true;
    spinPolicy.onMiss(nowMs);
    return false;
  }
}
