import { SECOND } from "../../base/mod.ts";
import { type Link, lost } from "../../net/mod.ts";
import type { KeepAliveOwner } from "./keep_alive.ts";

const CHECK_MS = 1 * SECOND;
/** A silent peer is pinged after so many checks, and given up after so many. QUIC has the same two times. */
const PING_CHECKS = 5;
const SILENT_CHECKS_MAX = 15;

/** The parts of a link that a `DeadPeerDetector` uses. */
export type WatchedLink = Pick<Link, "committedBytes" | "destroy" | "readTcpState">;

/**
 * Gives up a dead connection over TCP as soon as QUIC would. TCP's own keep-alive rests while data is unacknowledged, and the
 * kernel answers it for a frozen process.
 *
 * A ping waits behind all earlier bytes, so a missing pong alone proves nothing. The peer also counts as alive while those bytes
 * reach its machine, and while it has no buffer space for them. `StallWatch` and `KeepAlive` bound how long it may have
 * no buffer space.
 *
 * The watch runs from a call until the peer is heard with no call in flight, so calls that time out do not end it. It
 * counts checks instead of time, so a pause of this process is not held against the peer.
 */
export class DeadPeerDetector {
  private timer: ReturnType<typeof setInterval> | undefined;
  private silentChecks = 0;
  private receivedBytes = 0;
  private deliveredBytes = 0;
  /** Where the unanswered ping ends in the link's bytes. */
  private pingEnd: number | undefined;

  constructor(private readonly owner: KeepAliveOwner, private readonly link: WatchedLink) {}

  /** A call begins. */
  onCall(): void {
    if (this.timer === undefined) this.start();
  }

  stop(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private start(): void {
    this.timer = setInterval(() => this.check(), CHECK_MS);
    this.timer.unref();
  }

  private check(): void {
    const tcpState = this.link.readTcpState?.();
    if (tcpState === undefined) return this.stop();
    const isHeard = tcpState.receivedBytes > this.receivedBytes;
    const isMoving = tcpState.deliveredBytes > this.deliveredBytes;
    this.receivedBytes = tcpState.receivedBytes;
    this.deliveredBytes = tcpState.deliveredBytes;
    if (isHeard) return this.onHeard();
    if (tcpState.lostAddress !== undefined) {
      return this.link.destroy(lost(`this machine no longer has the address ${tcpState.lostAddress}`));
    }
    const isPingOnItsWay = this.pingEnd !== undefined && isMoving && tcpState.deliveredBytes < this.pingEnd;
    if (isPingOnItsWay || tcpState.isPeerFull) this.silentChecks = Math.min(this.silentChecks, PING_CHECKS);
    else this.onSilentCheck();
  }

  private onHeard(): void {
    this.silentChecks = 0;
    this.pingEnd = undefined;
    if (!this.owner.isBusy) this.stop();
  }

  private onSilentCheck(): void {
    this.silentChecks++;
    if (this.silentChecks === SILENT_CHECKS_MAX) return this.owner.onSilence(SILENT_CHECKS_MAX * CHECK_MS);
    if (this.silentChecks !== PING_CHECKS) return;
    this.owner.sendPing();
    this.pingEnd = this.link.committedBytes;
  }
}
