import { SECOND } from "../../../base/mod.ts";
import { lastError } from "../ffi/errno.ts";
import { type Errno, openLibrary } from "../ffi/open_library.ts";
import { currentPlatform, SIGNAL_EVENT, TIMER_ABSOLUTE } from "../ffi/platform_table.ts";

const SIGKILL = 9;
const NANOSECONDS_PER_MS = 1_000_000;

interface ClockFunctions {
  clock_gettime(clock: number, time: BigInt64Array): number;
  alarm(seconds: number): number;
}

interface TimerFunctions {
  timer_create(clock: number, event: Uint8Array, timer: BigUint64Array): number;
  timer_settime(timer: bigint, flags: number, times: BigInt64Array, old: null): number;
}

let clockFunctions: (ClockFunctions & Errno) | undefined;
let timerFunctions: (TimerFunctions & Errno) | undefined;
let ownTimerId: bigint | undefined;

/**
 * Returns the milliseconds since boot, including suspension. This clock is the same for all processes and cannot be
 * set.
 */
export function bootMs(): number {
  const time = new BigInt64Array(2);
  if (clock().clock_gettime(currentPlatform().bootClock, time) !== 0) {
    throw lastError("reading the clock", clock().errno());
  }
  return Number(time[0]) * SECOND + Number(time[1]) / NANOSECONDS_PER_MS;
}

/**
 * Has the kernel kill this process at a time of `bootMs`, also if it is busy or stopped then. A later call replaces the time.
 * macOS has no such timer: there SIGALRM comes up to a second earlier, and code that handles that signal survives it.
 * Another thread passes the main thread's `killTimerId`.
 */
export function dieAt(atMs: number, timerId: bigint = killTimerId()): void {
  const functions = timers();
  if (functions === undefined) return void clock().alarm(Math.max(1, Math.floor((atMs - bootMs()) / SECOND)));
  // A time of zero would stop the timer.
  const ms = Math.max(1, Math.floor(atMs));
  const times = BigInt64Array.from([0, 0, Math.floor(ms / SECOND), ms % SECOND * NANOSECONDS_PER_MS], BigInt);
  if (functions.timer_settime(timerId, TIMER_ABSOLUTE, times, null) !== 0) {
    throw lastError("setting a timer", functions.errno());
  }
}

/** Returns the id of the timer that `dieAt` sets in this thread. */
export function killTimerId(): bigint {
  if (ownTimerId !== undefined) return ownTimerId;
  const functions = timers();
  const event = new Uint8Array(SIGNAL_EVENT.bytes);
  new DataView(event.buffer).setInt32(SIGNAL_EVENT.signalAt, SIGKILL, true);
  const timer = new BigUint64Array(1);
  if (functions !== undefined && functions.timer_create(currentPlatform().bootClock, event, timer) !== 0) {
    throw lastError("making a timer", functions.errno());
  }
  return ownTimerId = timer[0]!;
}

/** Undefined on macOS. */
function timers(): (TimerFunctions & Errno) | undefined {
  const { timerLibraries } = currentPlatform();
  return timerFunctions ??= timerLibraries && openLibrary<TimerFunctions>(timerLibraries, {
    timer_create: { args: ["int", "ptr", "ptr"], returns: "int" },
    timer_settime: { args: ["u64", "int", "ptr", "ptr"], returns: "int" },
  });
}

function clock(): ClockFunctions & Errno {
  return clockFunctions ??= openLibrary<ClockFunctions>(currentPlatform().libraries, {
    clock_gettime: { args: ["int", "ptr"], returns: "int" },
    alarm: { args: ["u32"], returns: "u32" },
  });
}
