import { pathTimeoutMs, PathTimer, SECOND, TokenBucket } from "../../../base/mod.ts";
import type { Exchanger } from "./exchanger.ts";
import type { GossipStreams } from "../gossip_options.ts";
import type { StreamTarget } from "./stream_target.ts";

/** The maximum number of concurrent outgoing exchanges. Further exchanges are skipped. */
export const EXCHANGES_MAX = 8;
/**
 * The maximum number of rounds in one exchange. Each carries about 600 catalog entries; the rest waits for the next
 * exchange.
 */
export const EXCHANGE_ROUNDS_MAX = 64;
/** The timeout of one round of a gossip state exchange. It allows for the largest possible message, of 10 MB. */
export const EXCHANGE_TIMEOUT_MS = 10 * SECOND;
/**
 * The time after which an exchange starts no more rounds, so that a few slow nodes cannot block exchanges with all
 * others.
 */
export const EXCHANGE_MS_MAX = 60 * SECOND;
/**
 * The rate limit and burst size for starting exchanges. Other nodes' messages can trigger them, and they cost both
 * ends.
 */
export const EXCHANGES_PER_SECOND_MAX = 20;
export const EXCHANGES_BURST_MAX = 64;

/** Runs outgoing state exchanges, a few at a time and at most one per node. */
export class ExchangeRunner {
  readonly #underWay = new Set<string>();
  readonly #stopped = new AbortController();

  readonly #rate: TokenBucket;

  constructor(
    private readonly exchanger: Exchanger,
    private readonly streams: Pick<GossipStreams, "exchange" | "rttOf">,
    private readonly steadyMs: () => number,
  ) {
    this.#rate = new TokenBucket(EXCHANGES_PER_SECOND_MAX, EXCHANGES_BURST_MAX, steadyMs());
  }

  get underWay(): number {
    return this.#underWay.size;
  }

  /**
   * Runs a full state exchange with a node. Returns false if one with that node is running, or a limit is reached.
   * Rejects if the exchange fails.
   */
  async run(target: StreamTarget): Promise<boolean> {
    const name = target.node ?? `${target.hosts[0]}:${target.nodePort}`;
    if (this.#underWay.has(name) || this.#underWay.size >= EXCHANGES_MAX || this.#stopped.signal.aborted) return false;
    if (!this.#rate.take(this.steadyMs())) return false;
    this.#underWay.add(name);
    const startedAtMs = this.steadyMs();
    const rttMs = (): number | undefined => this.streams.rttOf?.(target);
    try {
      let request: Uint8Array | undefined = this.exchanger.begin();
      for (let round = 0; request !== undefined && round < EXCHANGE_ROUNDS_MAX; round++) {
        if (this.steadyMs() >= startedAtMs + pathTimeoutMs(EXCHANGE_MS_MAX, "conversation", rttMs())) break;
        const late = new AbortController();
        const giveUp = (): void => late.abort(new DOMException("The operation timed out.", "TimeoutError"));
        using _timer = new PathTimer(EXCHANGE_TIMEOUT_MS, "conversation", rttMs, giveUp);
        const signal = AbortSignal.any([this.#stopped.signal, late.signal]);
        const answer = await this.streams.exchange(target, request, signal);
        if (this.#stopped.signal.aborted) return false;
        request = this.exchanger.finish(answer);
      }
      return true;
    } finally {
      this.#underWay.delete(name);
    }
  }

  /** Aborts the running exchanges and refuses new ones. */
  stop(): void {
    this.#stopped.abort();
  }
}
