import { LineQuota, MINUTE } from "../../base/mod.ts";
import { Cooldown } from "./per_key_cooldown.ts";

/** The minimum interval between two log lines on the same subject. */
export const LOG_INTERVAL_MS = MINUTE;
/** The maximum number of subjects tracked. */
const SUBJECTS_MAX = 256;
/**
 * The maximum number of lines per `LOG_INTERVAL_MS` over all subjects, since a hostile member can invent any number of
 * subjects.
 */
export const LINES_MAX = 60;

/**
 * A log for events that other nodes can trigger. It writes one line per subject and minute, with a limit on the total.
 */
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
