import type { Stats } from "node:fs";
import { MINUTE, MS, setBounded } from "../../base/mod.ts";

/** How long a check counts. A failing disk changes a file's content without changing its times. */
const AGE_MS_MAX = 2 * MINUTE;
/** The kernel takes a file's times from a clock that lags by up to a tick. */
const CLOCK_LAG_MS = 20 * MS;
const ENTRIES_MAX = 32;

/** Remembers when this process found a path intact, because each step of a deploy asks again. */
export class RecentChecks<Result extends { readonly atMs: number }> {
  readonly #byPath = new Map<string, Result>();

  add(path: string, result: Result): void {
    setBounded(this.#byPath, path, result, ENTRIES_MAX);
  }

  /** Returns the last check of a path, unless it is too old. */
  of(path: string): Result | undefined {
    const result = this.#byPath.get(path);
    const ageMs = Date.now() - (result?.atMs ?? -Infinity);
    return ageMs >= 0 && ageMs < AGE_MS_MAX ? result : undefined;
  }
}

/** Whether a file was not touched since a check. No program can set the time that this compares. */
export function isUntouchedSince(check: { readonly atMs: number } | undefined, { ctimeMs }: Stats): boolean {
  return check !== undefined && ctimeMs < check.atMs - CLOCK_LAG_MS;
}
