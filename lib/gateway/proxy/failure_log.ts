import { CONTROLS, counted, escapeControl, maskInstanceNumbers, MINUTE, SECOND } from "../../base/mod.ts";
import { requestIdOf } from "../http_mapping/mod.ts";

/** The maximum number of reasons that are counted separately. Further ones share one count. */
export const REASONS_MAX = 20;
/** The time until the first count of a reason's repeats. It doubles with each count, up to the maximum. */
const PERIOD_MS_MIN = 2 * SECOND;
const PERIOD_MS_MAX = MINUTE;
const PATH_LENGTH_MAX = 200;
const REASON_LENGTH_MAX = 1000;
const CONTROL = new RegExp(`[${CONTROLS}]`, "gu");
const OTHER_REASONS = "";

/** The destinations of a `FailureLog`. */
export interface FailureLogOptions {
  log(line: string): void;
  /** Gets the line of each failure that `log` only counts, so that its id still leads to its reason. */
  logRepeat?(line: string): void;
  /** Aborts when the gateway begins to stop. */
  readonly stopping: AbortSignal;
}

/** The failures with one reason since its last line. */
interface Repeats {
  count: number;
  latest: string;
}

/**
 * Logs why requests have failed. The first failure with a reason gets a line at once. Its repeats are counted, so that
 * a night's outage does not push its own beginning out of the log.
 */
export class FailureLog {
  readonly #repeats = new Map<string, Repeats>();

  constructor(private readonly options: FailureLogOptions) {
    options.stopping.addEventListener("abort", () => this.flush());
  }

  /** Logs a failure as one line without control characters, and without the query, which may hold a secret. */
  add(request: Request, service: string, reason: string, status?: number, level: "info" | "warn" = "warn"): void {
    const path = request.url.replace(/^\w+:\/\/[^/]*|[?#].*/gs, "").slice(0, PATH_LENGTH_MAX);
    const why = reason.slice(0, REASON_LENGTH_MAX).replace(/\n\s*/g, " ");
    const text = `${level}: ${request.method} ${path} for ${service}: ${why}`.replace(CONTROL, escapeControl);
    const line = `${text} (${status === undefined ? "" : `status ${status}, `}request ${requestIdOf(request)})`;
    const own = `${service} ${status} ${maskInstanceNumbers(why)}`;
    const key = this.#repeats.has(own) || this.#repeats.size < REASONS_MAX ? own : OTHER_REASONS;
    const repeats = this.#repeats.get(key);
    if (repeats === undefined) {
      this.#repeats.set(key, { count: 0, latest: text });
      this.#countAfter(PERIOD_MS_MIN, key);
      return this.options.log(line);
    }
    repeats.count++;
    repeats.latest = text;
    this.options.logRepeat?.(line);
  }

  /** Logs the repeats that no line has counted yet. */
  flush(): void {
    for (const key of this.#repeats.keys()) this.#logCount(key);
  }

  #countAfter(periodMs: number, key: string): void {
    setTimeout(() => {
      if (periodMs === PERIOD_MS_MAX && this.#repeats.get(key)!.count === 0) return this.#repeats.delete(key);
      this.#logCount(key);
      return this.#countAfter(Math.min(2 * periodMs, PERIOD_MS_MAX), key);
    }, periodMs).unref();
  }

  #logCount(key: string): void {
    const repeats = this.#repeats.get(key)!;
    if (repeats.count === 0) return;
    const why = key === OTHER_REASONS ? "this or another reason" : "this reason";
    this.options.log(`${repeats.latest} (${counted(repeats.count, "more request")} failed for ${why})`);
    repeats.count = 0;
  }
}
