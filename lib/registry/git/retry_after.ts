import { setTimeout as sleep } from "node:timers/promises";
import { CellError, parseRetryAfterMs, SECOND } from "../../base/mod.ts";
import { RETRIES_MAX, RETRY_WAIT_MS_MAX } from "./git_limits.ts";

/** The statuses with which a server may ask for a retry. GitHub answers 403 at its rate limit. */
const BUSY_STATUSES: readonly number[] = [403, 429, 503];

/**
 * For each busy repository, its last error and the time at which it accepts requests again. Later jobs in this process
 * wait too.
 */
const pauses = new Map<string, { readonly endMs: number; readonly reason: string }>();

/** The wait that a response asks for with `Retry-After` (RFC 9110, 10.2.3); undefined if it asks for none. */
export function retryAfterMs(status: number, headers: Readonly<Record<string, string>>): number | undefined {
  if (!BUSY_STATUSES.includes(status)) return undefined;
  // The host's clock may differ from this machine's.
  return parseRetryAfterMs(headers["retry-after"], Date.parse(headers["date"] ?? "") || Date.now());
}

/** Tracks and limits one job's `Retry-After` waits for a busy repository. */
export class RetryWaits {
  #retries = 0;
  #waitedMs = 0;

  constructor(private readonly url: string, private readonly signal: AbortSignal) {}

  /** Notes that the repository asks for a wait. Throws UNAVAILABLE after `RETRIES_MAX` retries. */
  note(waitMs: number, reason: string): void {
    pauses.set(this.url, { endMs: performance.now() + waitMs, reason });
    if (++this.#retries > RETRIES_MAX) {
      throw new CellError("UNAVAILABLE", `it is still busy after ${RETRIES_MAX} retries: ${reason}`);
    }
  }

  /** Waits until the repository takes requests again. Throws UNAVAILABLE at once if the job would exceed `RETRY_WAIT_MS_MAX`. */
  async wait(): Promise<void> {
    const pause = pauses.get(this.url);
    const waitMs = Math.ceil((pause?.endMs ?? 0) - performance.now());
    if (pause === undefined || waitMs <= 0) return;
    this.#waitedMs += waitMs;
    if (this.#waitedMs > RETRY_WAIT_MS_MAX) {
      throw new CellError("UNAVAILABLE", `it asks to try again in ${Math.ceil(waitMs / SECOND)} s: ${pause.reason}`);
    }
    await sleep(waitMs, undefined, { signal: this.signal });
  }
}
