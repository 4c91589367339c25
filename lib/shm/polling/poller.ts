import { availableParallelism } from "node:os";
import { MS } from "../../base/mod.ts";
import { drainMicrotasks, leaveProcessor, runnableThreads, yieldProcessor } from "../../host/sys/mod.ts";
import { type CoreHost, CoreSharing } from "./cpu_core_sharing.ts";
import { SpinPolicy } from "./spin_policy.ts";

/** After this long the event loop gets a turn, however much arrives: timers and other connections wait no longer. */
export const TURN_MS_MAX = 0.2 * MS;
/** How many records are handled between two clock reads, which cost as much as a small call's decoding. */
const RECORDS_PER_CLOCK_READ = 16;
/** The same for rounds in which nothing arrived. */
const QUIET_ROUNDS_PER_CLOCK_READ = 32;
/** After this long without an arrival it is no longer unlikely that the other side waits for this processor. */
const YIELD_AFTER_MS = 0.002 * MS;

/** One connection, as its poller sees it. */
export abstract class Polled {
  /** Owned by the poller. */
  readonly spinPolicy = new SpinPolicy();
  /** Is looked at in every round. Owned by the poller. */
  isAwake = false;
  /** Nothing has arrived since the last poll. Owned by the poller. */
  isQuiet = false;
  /** What `movedBytes` was when it became quiet last. Owned by the poller. */
  movedBytesBefore = 0;

  /** Bytes ever sent and received. */
  abstract readonly movedBytes: number;
  /** Somebody waits for what will arrive. Only then is it waited for otherwise than by sleeping. */
  abstract readonly isAwaited: boolean;
  /** Is looked at from now on: the other side need not ring. */
  abstract wakeUp(): void;
  /** A round is over: what it sent is there, so the other side is woken once for all of it. */
  abstract afterRound(): void;
  /** Handles what has arrived, at most a bounded part of it; how many records that were, 0 when there was nothing to do. */
  abstract poll(): number;
  /** Asks the other side for its doorbell; false, without asking, when there is something to do. */
  abstract sleep(): boolean;
}

/** What a poller runs on; tests give their own. */
export interface PollerHost extends CoreHost {
  /** Runs something in the next turn of the event loop. */
  nextTurn(run: () => void): void;
  /** Runs something when the code that runs now has come to its end. */
  soon(run: () => void): void;
  /** Runs what promises wait for. */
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
 * Looks after the shared memory of all connections of a process that something is expected from. One turn looks at each in
 * rounds, runs the promises that wait for what was delivered, and goes on while there is something to do, for at most
 * `TURN_MS_MAX`. What is quiet is spun for, then looked at once per turn of the event loop, then left to the doorbell, as
 * its spin policy suggests. When all sleep, nothing of the poller runs.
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

  /** For all code of this process that waits awake. */
  readonly core: CoreSharing;

  constructor(private readonly host: PollerHost = HOST) {
    this.core = new CoreSharing(host);
  }

  /** Whether code runs that a round has set off: `afterRound` follows. */
  get isInTurn(): boolean {
    return this.#inTurn;
  }

  /**
   * Turns run in the asynchronous context of the first call of this. Handlers run in them: in the context of whoever happened
   * to wake the poller they would see what belongs to another call.
   */
  keepContext(): void {
    this.#context ??= process.getBuiltinModule("node:async_hooks").AsyncLocalStorage.snapshot();
  }

  /** Something was sent that will be answered: waits for it awake if that is worth it, else leaves it to the doorbell. */
  expect(polled: Polled): void {
    if (!polled.isAwake && this.host.hasOtherCore && polled.spinPolicy.isTrusted) this.wake(polled);
  }

  /** Something is to be done: looks at `polled` from the next turn on. */
  wake(polled: Polled): void {
    this.#markAwake(polled);
    if (!this.#isScheduled && !this.#inTurn) this.#schedule();
  }

  /** The doorbell rang: looks as soon as everything has been heard that came with it, however often it rang. */
  answer(polled: Polled): void {
    if (!polled.isAwake) polled.spinPolicy.onDoorbell();
    this.#markAwake(polled);
    if (this.#isScheduled || this.#isAnswering || this.#inTurn) return;
    this.#isAnswering = true;
    this.host.soon(this.#answer);
  }

  /** Never looks at it again. */
  forget(polled: Polled): void {
    polled.isAwake = false;
  }

  #markAwake(polled: Polled): void {
    if (polled.isAwake) return;
    polled.isAwake = true;
    // What comes first was not waited for awake.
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

  /** Looks until it is time for the event loop; returns about what time it is. */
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

  /** Looks at each connection once; how many records were handled. */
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

  /** Notes which connections have become quiet; until when one of them is worth spinning for. */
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

  /** Sends those to sleep from which nothing is expected soon. */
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
