import { MS } from "../../base/mod.ts";
import type { QuicEndpoint } from "./runtime_bindings.ts";

/**
 * After this long the watch checks whether something has left. Shorter ends the connections' wait earlier, and costs more checks.
 */
export const CHECK_MS = 25 * MS;
/** After a refused packet it is looked so often whether there are more: QUIC sends each again. */
export const FURTHER_CHECKS = 40;

/** Sends what the connections of a socket hold back. Resolves to whether the kernel refused a packet of theirs. */
export type SendHeld = (endpoint: QuicEndpoint) => Promise<boolean>;

/**
 * Notices that nothing leaves through a UDP socket any more, although a connection has something to send. The runtime (Bun 1.4.5)
 * holds back what all connections of a socket send while the kernel refuses a packet of one, such as a packet to a peer without a
 * route. A full congestion window looks the same, so `sendHeld` has to find out. The watch costs nothing at rest.
 */
export class SharedSocketUnblocker {
  private static readonly ofEndpoints = new WeakMap<QuicEndpoint, SharedSocketUnblocker>();
  private isChecking = false;
  private furtherChecks = 0;
  /** What the socket had sent when a connection last had something to send. */
  private sentBefore = 0n;

  private constructor(private readonly endpoint: QuicEndpoint, private readonly sendHeld: SendHeld) {}

  /** The one that all connections of a socket share. */
  static of(endpoint: QuicEndpoint, sendHeld: SendHeld): SharedSocketUnblocker {
    let watch = SharedSocketUnblocker.ofEndpoints.get(endpoint);
    if (watch === undefined) {
      SharedSocketUnblocker.ofEndpoints.set(endpoint, watch = new SharedSocketUnblocker(endpoint, sendHeld));
    }
    return watch;
  }

  /** A connection has something to send, which leaves at the end of the turn. */
  onSend(): void {
    this.sentBefore = this.endpoint.stats.packetsSent;
    if (this.isChecking) return;
    this.isChecking = true;
    this.checkLater(undefined);
  }

  /** `sentAtCheck` is what the socket had sent at the last check: at the first one, the last packet may be a moment old. */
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
