import type { Stats } from "node:fs";
import { MINUTE, MS, setBounded } from "../../base/mod.ts";

/** How long a check counts. A failing disk changes a file's content without changing its times. */
const AGE_MS_MAX = 2 * MINUTE;
/** The kernel takes a file's times from a clock that lags by up to a tick. */
const CLOCK_LAG_MS = 20 * MS;
const ENTRIES_MAX = 32;

/** Remembers when this process found a path intact, because each step of a deploy asks again. */
export class RecentChecks {
  readonly #atMs = new Map<string, number>();

  add(path: string, atMs: number): void {
    setBounded(this.#atMs, path, atMs, ENTRIES_MAX);
  }

  /** Returns the time of the last check of a path, unless it is too old. */
  of(path: string): number | undefined {
    const atMs = this.#atMs.get(path);
    const ageMs = Date.now() - (atMs ?? -Infinity);
    return ageMs >= 0 && ageMs < AGE_MS_MAX ? atMs : undefined;
  }
}

/** Whether a file was not touched since a check. No program can set the time that this compares. */
export function isUntouchedSince(checkedAtMs: number | undefined, { ctimeMs }: Stats): boolean {
  return checkedAtMs !== undefined && ctimeMs < checkedAtMs - CLOCK_LAG_MS;
}
