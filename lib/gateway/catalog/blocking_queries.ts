import { CellError, type Notifier, setBounded } from "../../base/mod.ts";

/** The maximum number of distinct Consul queries whose `X-Consul-Index` is remembered while no client waits on them. */
export const REMEMBERED_MAX = 4096;
/** How long the gateway checks blocking queries for changed answers before it yields to the event loop. */
const SLICE_MS = 2;
/**
 * The pause after each `SLICE_MS` of checking blocking queries for changes, so that the checks use at most a third of a
 * core.
 */
const PAUSE_MS = 4;

/** A response body and its `X-Consul-Index`, which rises when the body changes. */
export interface Indexed {
  readonly body: string;
  readonly index: number;
}

/** The last state of one answer. The body is not kept: thousands of answers may each list the whole cluster. */
interface Mark {
  readonly digest: bigint;
  readonly index: number;
}

interface Watch {
  mark: Mark;
  readonly render: () => string;
  readonly waiters: Set<(answer: Indexed) => void>;
}

/**
 * Consul's blocking queries. Each answer has an index of its own, which rises when its body changes, so a change wakes only
 * the clients that it concerns. Indexes follow the wall clock and rise across restarts too.
 */
export class BlockingQueries {
  /**
   * The digest and index of recent answers, by query key, least recently used first. An evicted answer later gets a new
   * index, which wakes its client once without a change.
   */
  readonly #remembered = new Map<string, Mark>();
  readonly #watches = new Map<string, Watch>();
  #held = 0;
  #lastIndex = 0;

  /** `changed` notifies when any answer may have changed. */
  constructor(
    private readonly changed: Notifier,
    private readonly stopping: AbortSignal,
    private readonly heldMax: number,
  ) {
    stopping.addEventListener("abort", () => this.#release(), { once: true });
    void this.#follow();
  }

  /** The number of blocking queries that are waiting for a change. */
  get held(): number {
    return this.#held;
  }

  /** Returns the current answer with its index. `key` identifies the answer that `render` produces. */
  read(key: string, render: () => string): Indexed {
    const body = render();
    const digest = Bun.hash.wyhash(body);
    const watch = this.#watches.get(key);
    const before = watch?.mark ?? this.#remembered.get(key);
    const mark = before?.digest === digest ? before : { digest, index: this.#nextIndex() };
    const answer = { body, index: mark.index };
    if (watch === undefined) setBounded(this.#remembered, key, mark, REMEMBERED_MAX);
    else if (mark !== before) {
      watch.mark = mark;
      for (const waiter of watch.waiters) waiter(answer);
    }
    return answer;
  }

  /**
   * The answer once its index differs from `index`, `waitMs` have passed, or the gateway stops. Undefined when `signal`
   * aborts first. Throws RESOURCE_EXHAUSTED when too many requests are held.
   */
  async next(
    key: string,
    render: () => string,
    { index, waitMs, signal }: { index: number; waitMs: number; signal: AbortSignal },
  ): Promise<Indexed | undefined> {
    if (this.#watches.get(key)?.mark.index !== index) {
      const answer = this.read(key, render);
      if (answer.index !== index) return answer;
    }
    if (signal.aborted) return undefined;
    if (this.stopping.aborted) return this.read(key, render);
    if (this.#held >= this.heldMax) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `${this.heldMax} blocking queries are held, the limit. Ask again later.`,
      );
    }
    const watch = this.#watches.get(key) ?? { mark: this.#remembered.get(key)!, render, waiters: new Set() };
    const { promise, resolve } = Promise.withResolvers<Indexed | undefined>();
    const onAbort = (): void => resolve(undefined);
    const timer = setTimeout(() => resolve(this.read(key, render)), waitMs);
    signal.addEventListener("abort", onAbort);
    this.#watches.set(key, watch);
    watch.waiters.add(resolve);
    this.#held++;
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener("abort", onAbort);
      this.#held--;
      watch.waiters.delete(resolve);
      if (watch.waiters.size === 0) {
        this.#watches.delete(key);
        setBounded(this.#remembered, key, watch.mark, REMEMBERED_MAX);
      }
    }
  }

  /** Answers all requests that are held. */
  #release(): void {
    for (const [key, { render, waiters }] of this.#watches) {
      const answer = this.read(key, render);
      for (const waiter of waiters) waiter(answer);
    }
  }

  async #follow(): Promise<void> {
    for (let seen = this.changed.count; !this.stopping.aborted;) {
      await this.changed.after(seen, this.stopping);
      seen = this.changed.count;
      let sliceEndsAt = performance.now() + SLICE_MS;
      for (const [key, { render }] of [...this.#watches]) {
        if (this.#watches.has(key)) this.read(key, render);
        if (performance.now() < sliceEndsAt) continue;
        await Bun.sleep(PAUSE_MS);
        sliceEndsAt = performance.now() + SLICE_MS;
      }
    }
  }

  #nextIndex(): number {
    return this.#lastIndex = Math.max(this.#lastIndex + 1, Date.now());
  }
}
