import { orElse, SECOND } from "../../base/mod.ts";
import { ownDescriptors, peerConnections } from "../../host/sys/tcp_listeners/mod.ts";

const SWEEP_MS = 2 * SECOND;

/**
 * Limits the time for the first request's headers at a TLS port, on Linux. The runtime's own limit would also close idle
 * HTTP/2 connections. A connection ends if it has brought no request, and its client's last bytes are unanswered.
 */
export class FirstHeadersLimit implements Disposable {
  /** The peers' ports of the connections that have brought a request. A peer with the same port is spared too. */
  #served = new Set<number>();
  /** The ports with unanswered bytes at the last sweep. One sweep proves nothing, because the bytes may have just come. */
  #unanswered = new Set<number>();
  readonly #timer: ReturnType<typeof setInterval>;

  constructor(private readonly port: number, private readonly limitMs: number) {
    this.#timer = setInterval(() => this.#sweep(), Math.min(SWEEP_MS, limitMs)).unref();
  }

  /** Spares the connection of a request. */
  onRequest(peer: { readonly port: number } | null): void {
    if (peer !== null) this.#served.add(peer.port);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sweep(): void {
    // Listing needs a free descriptor.
    const descriptors = orElse(ownDescriptors, undefined);
    if (descriptors === undefined) return;
    const served = new Set<number>();
    const unanswered = new Set<number>();
    for (const { peerPort, idleMs, sentMsAgo, shutDown } of peerConnections([this.port], descriptors)) {
      if (this.#served.has(peerPort)) served.add(peerPort);
      else if (this.#unanswered.has(peerPort) && sentMsAgo >= this.limitMs) shutDown();
      else if (idleMs < sentMsAgo) unanswered.add(peerPort);
    }
    this.#served = served;
    this.#unanswered = unanswered;
  }
}
