import { SECOND } from "../base/mod.ts";
import { type Link, lost } from "../net/mod.ts";
import type { KeepAliveOwner } from "./keep_alive.ts";

const LOOK_MS = 1 * SECOND;
/** A silent peer is pinged after so many looks, and given up after so many. QUIC has the same two times. */
const PING_LOOKS = 5;
const SILENT_LOOKS_MAX = 15;

/** The parts of a link that a `LineWatch` uses. */
export type WatchedLink = Pick<Link, "committedBytes" | "destroy" | "readTcpState">;

/**
 * Gives up a dead connection over TCP as soon as QUIC would. TCP's own keep-alive rests while data is unacknowledged, and the
 * kernel answers it for a frozen process.
 *
 * A ping waits behind all earlier bytes, so a missing pong alone proves nothing. The peer also counts as alive while those bytes
 * reach its machine, and while it has no room for them. `StallWatch` and `KeepAlive` bound how long it may have no room.
 *
 * The watch runs from a call until the peer is heard with no call in flight, so calls that time out do not end it. It counts looks
 * instead of time, so a pause of this process is not held against the peer.
 */
export class LineWatch {
  private timer: ReturnType<typeof setInterval> | undefined;
  private silentLooks = 0;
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
    this.timer = setInterval(() => this.look(), LOOK_MS);
    this.timer.unref();
  }

  private look(): void {
    const line = this.link.readTcpState?.();
    if (line === undefined) return this.stop();
    const isHeard = line.receivedBytes > this.receivedBytes;
    const isMoving = line.deliveredBytes > this.deliveredBytes;
    this.receivedBytes = line.receivedBytes;
    this.deliveredBytes = line.deliveredBytes;
    if (isHeard) return this.onHeard();
    if (line.lostAddress !== undefined) {
      return this.link.destroy(lost(`this machine no longer has the address ${line.lostAddress}`));
    }
    const isPingOnItsWay = this.pingEnd !== undefined && isMoving && line.deliveredBytes < this.pingEnd;
    if (isPingOnItsWay || line.isPeerFull) this.silentLooks = Math.min(this.silentLooks, PING_LOOKS);
    else this.onSilentLook();
  }

  private onHeard(): void {
    this.silentLooks = 0;
    this.pingEnd = undefined;
    if (!this.owner.isBusy) this.stop();
  }

  private onSilentLook(): void {
    this.silentLooks++;
    if (this.silentLooks === SILENT_LOOKS_MAX) return this.owner.onSilence(SILENT_LOOKS_MAX * LOOK_MS);
    if (this.silentLooks !== PING_LOOKS) return;
    this.owner.sendPing();
    this.pingEnd = this.link.committedBytes;
  }
}
