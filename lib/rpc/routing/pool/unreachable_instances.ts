import { SECOND } from "../../../base/mod.ts";

/** How long an unreachable instance is skipped at first. The time doubles with each further failure. */
export const PASSED_OVER_FIRST_MS = 1 * SECOND;
/** The longest time for which an unreachable instance is skipped. */
export const PASSED_OVER_MS_MAX = 30 * SECOND;
/** The maximum number of remembered instances. Beyond it, the table is cleared. */
export const UNREACHABLE_MAX = 1_024;

/** Remembers recently unreachable instances, because dialing a dead machine takes seconds. */
export class UnreachableInstances {
  readonly #known = new Map<string, { readonly untilMs: number; readonly waitMs: number }>();

  add(id: string, nowMs: number): void {
    const before = this.#known.get(id);
    const waitMs = before === undefined ? PASSED_OVER_FIRST_MS : Math.min(2 * before.waitMs, PASSED_OVER_MS_MAX);
    if (this.#known.size >= UNREACHABLE_MAX) this.#known.clear();
    this.#known.set(id, { untilMs: nowMs + waitMs, waitMs });
  }

  /** Clears the back-off of an instance that was reached. */
  forget(id: string): void {
    this.#known.delete(id);
  }

  /** Whether another instance is to be tried before this one. */
  has(id: string, nowMs: number): boolean {
    const known = this.#known.get(id);
    return known !== undefined && nowMs < known.untilMs;
  }
}
