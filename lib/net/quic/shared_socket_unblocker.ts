import { MS } from "../../base/mod.ts";
import type { QuicEndpoint } from "./runtime_bindings.ts";

/**
 * The interval between checks of whether the socket has sent anything. A shorter one unblocks it sooner, but costs more
 * checks.
 */
export const CHECK_MS = 25 * MS;
/** The number of further checks after a refused packet, because QUIC retransmits it. */
export const FURTHER_CHECKS = 40;

/** Flushes a socket's blocked packets. Resolves to whether the kernel refused any. */
export type SendHeld = (endpoint: QuicEndpoint) => Promise<boolean>;

/**
 * Detects that a UDP socket has stopped sending although a connection has data. The runtime (Bun 1.4.5) blocks all
 * connections of a socket while the kernel refuses one packet, for example to a peer without a route. A full congestion
 * window looks the same, so `sendHeld` must tell the two apart. It costs nothing while the socket is idle.
 */
export class SharedSocketUnblocker {
  private static readonly ofEndpoints = new WeakMap<QuicEndpoint, SharedSocketUnblocker>();
  private isChecking = false;
  private furtherChecks = 0;
  /** The socket's count of sent packets at the last `onSend`. */
  private sentBefore = 0n;

  private constructor(private readonly endpoint: QuicEndpoint, private readonly sendHeld: SendHeld) {}

  /** Returns the unblocker that all connections of a socket share. */
  static of(endpoint: QuicEndpoint, sendHeld: SendHeld): SharedSocketUnblocker {
    let watch = SharedSocketUnblocker.ofEndpoints.get(endpoint);
    if (watch === undefined) {
      SharedSocketUnblocker.ofEndpoints.set(endpoint, watch = new SharedSocketUnblocker(endpoint, sendHeld));
    }
    return watch;
  }

  /** Records that a connection has written data, which should be sent at the end of this tick. */
  onSend(): void {
    this.sentBefore = this.endpoint.stats.packetsSent;
    if (this.isChecking) return;
    this.isChecking = true;
    this.checkLater(undefined);
  }

  /**
   * Schedules a check. `sentAtCheck` is the packet count at the previous check. One check is not enough, because the
   * last write may be only a moment old.
   */
  private checkLater(sentAtCheck: bigint | undefined): void {
    setTimeout(() => void this.check(sentAtCheck), CHECK_MS).unref();
  }

  private async check(sentAtCheck: bigint | undefined): Promise<void> {
    const { endpoint } = this;
    const { packetsSent } = endpoint.stats;
    if (this.furtherChecks > 0 || (packetsSent === this.sentBefore && packetsSent === sentAtCheck)) {
      const wasRefused = await this.sendHeld(endpoint);
      this.furtherChecks = wasRefused ? FURTHER_CHECKS : Math.max(0, this.furtherChecks - 1);
    }
    const sentNow = endpoint.stats.packetsSent;
    this.isChecking = !endpoint.destroyed && (sentNow === this.sentBefore || this.furtherChecks > 0);
    if (this.isChecking) this.checkLater(sentNow);
  }
}
