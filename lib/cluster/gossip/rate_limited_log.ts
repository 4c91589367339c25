import { LineQuota, MINUTE } from "../../base/mod.ts";
import { Cooldown } from "./per_key_cooldown.ts";

/** The same is said again after this. */
export const LOG_INTERVAL_MS = MINUTE;
/** Subjects that are remembered. */
const SUBJECTS_MAX = 256;
/** Lines in `LOG_INTERVAL_MS`, of all subjects together: a hostile member thinks up as many of those as it likes. */
export const LINES_MAX = 60;

/** A log that others could fill: one line a minute about each subject, and a bounded number about all. */
export class RateLimitedLog {
  readonly #cooldown = new Cooldown(LOG_INTERVAL_MS, SUBJECTS_MAX);
  readonly #lines = new LineQuota(LINES_MAX, LOG_INTERVAL_MS);

  constructor(private readonly write: (line: string) => void) {}

  say(subject: string, nowMs: number, line: () => string): void {
    if (!this.#cooldown.pass(subject, nowMs)) return;
    const leftOut = this.#lines.take(nowMs);
    if (leftOut === undefined) return;
    if (leftOut > 0) this.write(`${leftOut} lines about other nodes were left out`);
    this.write(line());
  }
}
