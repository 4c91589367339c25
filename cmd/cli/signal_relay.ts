import { constants } from "node:os";

/** What a process can be told. The others end it, or are about its terminal. */
const SIGNALS = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2"] as const;
/** The shell's exit code of a process that a signal ended, less the signal's number. */
const SIGNAL_EXIT_BASE = 128;

/** The signals of this process, from when the relay is made. They end it until somebody else is to hear of them. */
export class SignalRelay {
  /** Replaced by whoever is to hear of the next signal; nobody misses one in between. */
  onSignal: (signal: NodeJS.Signals) => void = (signal) => process.exit(signalExitCode(signal));

  constructor() {
    for (const signal of SIGNALS) process.on(signal, () => this.onSignal(signal));
  }
}

/** The exit code that a shell has for a process that a signal ended. The runtime has no name for some signals. */
export function signalExitCode(signal: NodeJS.Signals | number): number {
  return SIGNAL_EXIT_BASE + (typeof signal === "number" ? signal : constants.signals[signal]);
}
