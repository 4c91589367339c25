import { constants } from "node:os";
import { TIMER_MS_MAX } from "../../lib/base/mod.ts";

/** The signals to relay. Other signals end this process or concern its terminal. */
const SIGNALS = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2"] as const;
/** A shell reports a process killed by a signal with this number plus the signal's number. */
const SIGNAL_EXIT_BASE = 128;

/**
 * Catches this process's signals and passes them to `onSignal`. Until that handler is replaced, a signal ends the
 * process.
 */
export class SignalRelay {
  /** The current signal handler. It can be replaced without missing a signal. */
  onSignal: (signal: NodeJS.Signals) => void = (signal) => process.exit(signalExitCode(signal));

  constructor() {
    for (const signal of SIGNALS) process.on(signal, () => this.onSignal(signal));
  }
}

/**
 * Returns the exit code that a shell reports for a process killed by `signal`. Signals that the runtime has no name for
 * are passed by number.
 */
export function signalExitCode(signal: NodeJS.Signals | number): number {
  return SIGNAL_EXIT_BASE + (typeof signal === "number" ? signal : constants.signals[signal]);
}

/** Exits normally on unhandled signals. Their default action would skip the exit handlers, such as those that stop ssh. */
export function exitOnUnhandledSignals(): void {
  for (const signal of ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"] as const) {
    if (!process.listeners(signal).includes(exitUnlessHandled)) process.on(signal, exitUnlessHandled);
  }
}

function exitUnlessHandled(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) process.exit(signalExitCode(signal));
}

/** Keeps the process alive until SIGINT or SIGTERM, which a tunnel's listener does not. */
export async function untilSignal(): Promise<void> {
  using _ = setInterval(() => {}, TIMER_MS_MAX);
  await new Promise((resolve) => process.once("SIGINT", resolve).once("SIGTERM", resolve));
}
