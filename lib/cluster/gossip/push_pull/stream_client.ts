import { shortId } from "../../../net/identity/mod.ts";
import { ExchangeRunner } from "./exchange_runner.ts";
import type { Exchanger } from "./exchanger.ts";
import type { Clocks, GossipStreams } from "../gossip_options.ts";
import type { RateLimitedLog } from "../rate_limited_log.ts";
import type { StreamTarget } from "./stream_target.ts";

/** Runs this node's outgoing stream operations: state exchanges, and probes of members that datagrams do not reach. */
export class StreamClient {
  /** The number of exchanges requested. */
  exchanges = 0;
  readonly #runner: ExchangeRunner;
  /**
   * A separate runner for exchanges with nodes that are probably down. Those wait long for an answer, and must not
   * delay normal exchanges or a shutdown.
   */
  readonly #searches: ExchangeRunner;
  readonly #stopped = new AbortController();

  /** `onExchanged` is called when an exchange ends, whatever its result. */
  constructor(
    exchanger: Exchanger,
    private readonly streams: GossipStreams,
    private readonly clocks: Clocks,
    private readonly log: RateLimitedLog,
    private readonly onExchanged: () => void,
  ) {
    this.#runner = new ExchangeRunner(exchanger, streams, clocks.steadyMs);
    this.#searches = new ExchangeRunner(exchanger, streams, clocks.steadyMs);
  }

  /** Whether an exchange that this node has begun is not over. */
  get isExchanging(): boolean {
    return this.#runner.underWay > 0;
  }

  /** Starts a full state exchange with a node. A failure is logged. */
  exchange(target: StreamTarget): void {
    this.exchanges++;
    this.#runner.run(target).then(this.onExchanged, (error: unknown) => {
      if (this.#stopped.signal.aborted) return;
      this.onExchanged();
      const name = target.node === undefined ? `${target.hosts[0]}:${target.nodePort}` : `node ${shortId(target.node)}`;
      const line = () => `exchanging gossip state with ${name} failed: ${(error as Error).message}`;
      this.log.say(`exchange ${name}`, this.clocks.steadyMs(), line);
    });
  }

  /** Starts a full state exchange with a node that is probably down. A failure is not logged. */
  search(target: StreamTarget): void {
    this.#searches.run(target).then(this.onExchanged, () => {});
  }

  /** Tries to reach a node over a stream, and passes the result to `onProbed` unless `stop` was called meanwhile. */
  probe(target: StreamTarget, timeoutMs: number, onProbed: (isReached: boolean) => void): void {
    const signal = AbortSignal.any([this.#stopped.signal, AbortSignal.timeout(timeoutMs)]);
    const tell = (isReached: boolean) => {
      if (!this.#stopped.signal.aborted) onProbed(isReached);
    };
    this.streams.probe(target, signal).then(() => tell(true), () => tell(false));
  }

  /** Aborts all running operations. Afterwards, none starts and no callback is called. */
  stop(): void {
    this.#stopped.abort();
    this.#runner.stop();
    this.#searches.stop();
  }
}
