import { MS, pathTimeoutMs } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { KeepAliveOwner } from "./keep_alive.ts";

const CHECK_MS = 250 * MS;
const PING_CHECKS = 2;
/** On a near path, the kernel sends a lost packet at least four times within this time. */
const SILENT_MS_MAX = 1750 * MS;

/**
 * Closes a connection of the open network whose other machine is gone. In a cluster, gossip reports that.
 *
 * It listens for the peer's kernel, which acknowledges bytes however busy the process is. Any packet counts, so a large
 * message on a slow link does not hide the peer. Like `DeadPeerDetector`, it counts checks and not time.
 */
export class PowerLossDetector {
  private timer: ReturnType<typeof setInterval> | undefined;
  private checks = 0;
  private silentMs = 0;
  private segmentsIn = 0;

  /**
   * With `pings`, a waiting call keeps bytes on their way. They also cross a relay, which can then watch the host's
   * machine without pings of its own.
   */
  constructor(
    private readonly owner: KeepAliveOwner,
    private readonly link: Pick<Link, "pathRttMs" | "readTcpState">,
    private readonly pings: boolean,
  ) {}

  /** Starts the checks, unless they are running. */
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
    const { backlog, isPeerFull } = this.link.readTcpState?.() ?? {};
    // The kernel probes a full peer ever more rarely, so its silence means nothing.
    const isAwaited = backlog !== undefined && backlog.bytes > 0 && !isPeerFull;
    this.silentMs = isAwaited && backlog.segmentsIn === this.segmentsIn ? this.silentMs + CHECK_MS : 0;
    this.segmentsIn = backlog?.segmentsIn ?? 0;
    const rttMs = Math.max(backlog?.rttMs ?? 0, this.link.pathRttMs ?? 0);
    if (this.silentMs >= pathTimeoutMs(SILENT_MS_MAX, "call", rttMs)) return this.owner.onSilence(this.silentMs);
    if (!this.owner.isBusy && !isAwaited) return this.stop();
    if (this.pings && this.owner.isBusy && ++this.checks % PING_CHECKS === 0) this.owner.sendPing();
  }
}
