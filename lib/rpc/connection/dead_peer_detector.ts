import { pathTimeoutMs, SECOND } from "../../base/mod.ts";
import { type Link, lost } from "../../net/mod.ts";
import type { KeepAliveOwner } from "./keep_alive.ts";
import { PowerLossDetector } from "./power_loss_detector.ts";

const CHECK_MS = 1 * SECOND;
/**
 * A peer that sends nothing is pinged after `PING_CHECKS` checks, one a second, and disconnected after
 * `SILENT_CHECKS_MAX`. These match QUIC's keep-alive interval and idle timeout.
 */
const PING_CHECKS = 5;
const SILENT_CHECKS_MAX = 15;

/** The parts of a link that a `DeadPeerDetector` uses. */
export type WatchedLink = Pick<Link, "committedBytes" | "destroy" | "pathRttMs" | "peer" | "readTcpState">;

/**
 * Detects a dead TCP connection as fast as QUIC would. TCP's own keep-alive is inactive while data is unacknowledged,
 * and the kernel answers it even for a frozen process.
 *
 * A ping queues behind all earlier bytes, so a missing pong alone proves nothing. The peer also counts as alive while
 * those bytes reach its machine, and while its receive buffer is full. `StallWatch` and `KeepAlive` limit how long that
 * buffer may stay full.
 *
 * The detector runs from the start of a call until the peer sends something while no call is in flight, so calls that
 * time out do not stop it. It counts checks and not time, so a pause of this process does not count against the peer.
 */
export class DeadPeerDetector {
  private timer: ReturnType<typeof setInterval> | undefined;
  private silentChecks = 0;
  private receivedBytes = 0;
  private deliveredBytes = 0;
  /** The link's byte offset at the end of the unanswered ping. */
  private pingEnd: number | undefined;
  private readonly powerLoss: PowerLossDetector | undefined;

  constructor(private readonly owner: KeepAliveOwner, private readonly link: WatchedLink) {
    const { peer } = link;
    const askedFor = peer.kind === "instance" ? peer.askedFor : undefined;
    const isOpen = askedFor !== undefined || (peer.kind === "anonymous" && peer.calls !== undefined);
    // Only AUTHOR/SERVICE is pinged. The streams to a relay last for days, mostly without a call in them.
    this.powerLoss = isOpen ? new PowerLossDetector(owner, link, askedFor?.includes("/") === true) : undefined;
  }

  /** Starts the periodic checks of the peer when a call begins, unless they are already running. */
  onCall(): void {
    if (this.timer === undefined) this.start();
    this.powerLoss?.onCall();
  }

  stop(): void {
    this.powerLoss?.stop();
    this.rest();
  }

  private rest(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private start(): void {
    this.timer = setInterval(() => this.check(), CHECK_MS);
    this.timer.unref();
  }

  private check(): void {
    const tcpState = this.link.readTcpState?.();
    if (tcpState === undefined) return this.rest();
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
    if (!this.owner.isBusy) this.rest();
  }

  private onSilentCheck(): void {
    this.silentChecks++;
    const silentMs = this.silentChecks * CHECK_MS;
    const limitMs = pathTimeoutMs(SILENT_CHECKS_MAX * CHECK_MS, "call", this.link.pathRttMs);
    if (silentMs >= limitMs) return this.owner.onSilence(silentMs);
    if (this.silentChecks !== PING_CHECKS) return;
    this.owner.sendPing();
    this.pingEnd = this.link.committedBytes;
  }
}
