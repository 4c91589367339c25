import { compareText, HOUR, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import type { Fleet } from "../../fleet/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { STAGE_TERMS, type TermsStore } from "./terms_store.ts";

/** Each live node leaves a stage to the node before it for this long. */
const TURN_MS = 30 * SECOND;
/** The longest sleep. A board sets its clock after the boot, and timers do not follow. */
const REVIEW_MS_MAX = 1 * MINUTE;
/** The pause after a removal that has left something, such as files on a node that is off. It doubles each time. */
const RETRY_MS = { first: 10 * SECOND, max: 5 * MINUTE };
const REMOVAL_MS_MAX = 1 * HOUR;

/** Removes expired stages, one at a time, in a child process. A node without stages has no timer. */
export class StageExpiry {
  #timer: Timer | undefined;
  #isRemoving = false;
  /** By APP/STAGE. `atMs` is on the monotonic clock. */
  readonly #retries = new Map<string, { readonly pauseMs: number; readonly atMs: number }>();

  /** `command` removes the stage whose APP/STAGE is appended, if it has still expired under the application's lock. */
  constructor(
    private readonly book: TermsStore,
    private readonly fleet: Fleet,
    private readonly command: readonly string[] | undefined,
    private readonly log: (line: string) => void,
  ) {}

  /** Follows the cluster's records from now on. */
  begin(): void {
    this.fleet.subscribe({ onExtension: (type) => type === STAGE_TERMS.name && this.#reviewAfter(0) });
    void this.fleet.informed().then(() => this.#reviewAfter(0));
  }

  #reviewAfter(delayMs: number): void {
    clearTimeout(this.#timer);
    this.#timer = outsideCalls(() => setTimeout(() => this.#review(), delayMs).unref());
  }

  #review(): void {
    const { view, ended } = this.fleet;
    if (view === undefined || ended.aborted) return;
    try {
      this.book.repeat();
    } catch (error) {
      this.log(`warn: storing the terms of stages: ${toCellError(error).message}`);
    }
    const turn = this.fleet.nodes().filter(({ id, isLive }) => isLive && compareText(id, view.self.id) < 0).length;
    const waits = this.book.all().flatMap(({ app, expiresAt }) => {
      if (expiresAt === null) return [];
      const retryMs = (this.#retries.get(app)?.atMs ?? 0) - performance.now();
      return [{ app, waitMs: Math.max(expiresAt.getTime() + turn * TURN_MS - Date.now(), retryMs) }];
    }).sort((one, other) => one.waitMs - other.waitMs);
    for (const app of this.#retries.keys()) if (!waits.some((one) => one.app === app)) this.#retries.delete(app);
    const [next] = waits;
    if (next === undefined || this.command === undefined || this.#isRemoving) return;
    if (next.waitMs > 0) this.#reviewAfter(Math.min(next.waitMs, REVIEW_MS_MAX));
    else void this.#remove(this.command, next.app);
  }

  async #remove(command: readonly string[], app: string): Promise<void> {
    this.#isRemoving = true;
    try {
      const child = Bun.spawn([...command, app], {
        stdio: ["ignore", "ignore", "pipe"],
        timeout: REMOVAL_MS_MAX,
        signal: this.fleet.ended,
      });
      const [output, exitCode] = await Promise.all([child.stderr.text(), child.exited]);
      const level = exitCode === 0 ? "" : "warn: ";
      for (const line of output.split("\n").filter(Boolean)) this.log(`${level}expiry of ${app}: ${line}`);
    } catch (error) {
      this.log(`warn: expiry of ${app}: ${toCellError(error).message}`);
    }
    const pauseMs = Math.min(2 * (this.#retries.get(app)?.pauseMs ?? RETRY_MS.first / 2), RETRY_MS.max);
    this.#retries.set(app, { pauseMs, atMs: performance.now() + pauseMs });
    this.#isRemoving = false;
    this.#reviewAfter(0);
  }
}
