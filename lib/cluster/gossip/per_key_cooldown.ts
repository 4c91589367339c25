import { setBounded } from "../../base/mod.ts";

/** Limits an action to once per interval for each key. The number of keys remembered is bounded. */
export class Cooldown {
  /** When the action last ran for each key, oldest first. */
  readonly #doneAtMs = new Map<string, number>();

  constructor(private readonly intervalMs: number, private readonly keysMax: number) {}

  /**
   * Reports whether the action may run for `key` now, and if so starts its cooldown. A clock that is set back does not
   * block it for long.
   */
  pass(key: string, nowMs: number): boolean {
    const doneAtMs = this.#doneAtMs.get(key);
    if (doneAtMs !== undefined && Math.abs(nowMs - doneAtMs) < this.intervalMs) return false;
    setBounded(this.#doneAtMs, key, nowMs, this.keysMax);
    return true;
  }

  get size(): number {
    return this.#doneAtMs.size;
  }
}
