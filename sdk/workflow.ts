import type { Signal } from "cell";
import { declareSignal, runSleep, runStep } from "../lib/service/mod.ts";

/** Runs `fn` as a step of the current workflow, unless the run has its result. Rejects outside of a workflow. */
export function step<T>(name: string, fn: (once: string, signal: AbortSignal) => T): Promise<Awaited<T>> {
  return runStep(name, fn) as Promise<Awaited<T>>;
}

/** Pauses the current workflow. Rejects outside of a workflow. */
export function sleep(name: string, until: string | number | Date): Promise<void> {
  return runSleep(name, until) as Promise<void>;
}

/** Declares a signal. Throws INVALID_ARGUMENT for a name that cannot be. */
export function signal<T = void>(name: string): Signal<T> {
  return declareSignal(name) as Signal<T>;
}
