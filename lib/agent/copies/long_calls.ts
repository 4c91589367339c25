import { MINUTE, SECOND } from "../../base/mod.ts";

/** A call that has run for so long may not finish within a drain. */
const LONG_CALL_MS = 3 * SECOND;
/** Some services always have a long call, such as one with long polling. They count as busy only for so long. */
const BUSY_MS_MAX = 15 * MINUTE;
/** After a longer pause between two questions, the earlier samples no longer count. */
const PAUSE_MS_MAX = 1 * MINUTE;

interface Watch {
  askedAtMs: number;
  isSampling: boolean;
  busySinceMs: number | undefined;
}

/** Finds the long calls that a move of a service's data would interrupt. It samples a service only while it is asked. */
export class LongCalls {
  readonly #watches = new Map<string, Watch>();

  /** `longestCallMs` asks the service's instances on this node. */
  constructor(private readonly longestCallMs: (service: string) => Promise<number>) {}

  /** Answers from the last sample, and takes the next one. */
  isBusy(service: string, nowMs: number): boolean {
    for (const [name, { askedAtMs }] of this.#watches) if (nowMs - askedAtMs > PAUSE_MS_MAX) this.#watches.delete(name);
    const watch = this.#watches.getOrInsert(service, { askedAtMs: nowMs, isSampling: false, busySinceMs: undefined });
    watch.askedAtMs = nowMs;
    if (!watch.isSampling) void this.#sample(service, watch);
    return watch.busySinceMs !== undefined && nowMs - watch.busySinceMs < BUSY_MS_MAX;
  }

  async #sample(service: string, watch: Watch): Promise<void> {
    watch.isSampling = true;
    // An instance that does not answer may be computing.
    const longestMs = await this.longestCallMs(service).catch(() => Infinity);
    watch.busySinceMs = longestMs < LONG_CALL_MS ? undefined : watch.busySinceMs ?? watch.askedAtMs;
    watch.isSampling = false;
  }
}
