import { setImmediate } from "node:timers/promises";

const ENDING_SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

/**
 * Runs `work`, and delays a signal that would end this process until `work` has removed its files. The same signal a
 * second time ends the process at once.
 */
export async function holdSignals<T>(work: () => T | Promise<T>): Promise<T> {
  let held: NodeJS.Signals | undefined;
  const hold = (signal: NodeJS.Signals): void => void (held = signal);
  for (const signal of ENDING_SIGNALS) process.once(signal, hold);
  try {
    return await work();
  } finally {
    // A signal during a blocking call reaches its listener only when the event loop polls, between these two turns.
    await setImmediate();
    await setImmediate();
    for (const signal of ENDING_SIGNALS) process.off(signal, hold);
    if (held !== undefined) process.kill(process.pid, held);
  }
}
