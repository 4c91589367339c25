/** The timing of the pings that detect a peer that is connected but hung. */
export interface KeepAliveOptions {
  /** After this long without a frame from the peer, while calls are in flight, it is sent a ping. */
  intervalMs: number;
  /** When nothing at all came for this long after the ping, the peer is given up. */
  timeoutMs: number;
}

/** The parts of a connection that `KeepAlive` uses. */
export interface KeepAliveOwner {
  /** Whether calls are in flight. */
  readonly isBusy: boolean;
  sendPing(): void;
  /** The peer showed no sign of life for `silentMs`. */
  onSilence(silentMs: number): void;
}

/**
 * Pings a silent peer while calls are in flight. An idle connection is not pinged, so that an idle process uses no CPU:
 * the kernel reports the death of a local peer, and the transport or `DeadPeerDetector` that of a remote one. Each
 * connection has one timer, which runs while there are calls and once more after the last.
 */
export class KeepAlive {
  private timer: ReturnType<typeof setTimeout> | undefined;
  /** Whether a frame has arrived since the timer was set. */
  private heard = false;
  private pinged = false;
  /** Whether the current ping was sent by `doubt`. */
  private doubted = false;
  /** The timeout of a liveness check (`doubt`) that is deferred until the next call; 0 if there is none. */
  private doubtMs = 0;
  /** How long the peer will have been silent when the timer fires, at least. */
  private silentMs = 0;

  constructor(private readonly owner: KeepAliveOwner, private readonly options: KeepAliveOptions) {}

  /** A frame arrived. */
  onFrame(): void {
    this.heard = true;
  }

  /** A call begins. */
  onCall(): void {
    if (this.doubtMs > 0) this.recallDoubt();
    if (this.timer === undefined) this.listen();
  }

  /**
   * Checks a peer that is suspected to be dead: pings it, and gives up if nothing arrives within `timeoutMs`. Without
   * calls in flight, the check waits for the next call, and is skipped if a frame arrives before. Calling it again
   * during a check has no effect.
   */
  doubt(timeoutMs: number): void {
    if (!this.owner.isBusy) return this.noteDoubt(timeoutMs);
    if (this.doubted && !this.heard) return;
    clearTimeout(this.timer);
    this.wait(true, timeoutMs, timeoutMs);
    this.doubted = true;
    this.owner.sendPing();
  }

  /** Cancels a liveness check that `doubt` has deferred until the next call. */
  believe(): void {
    this.doubtMs = 0;
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private noteDoubt(timeoutMs: number): void {
    this.doubtMs = timeoutMs;
    this.heard = this.doubted = false;
  }

  private recallDoubt(): void {
    const { doubtMs } = this;
    this.doubtMs = 0;
    if (!this.heard) this.doubt(doubtMs);
  }

  private listen(): void {
    this.wait(false, this.options.intervalMs, this.options.intervalMs);
  }

  private wait(pinged: boolean, waitMs: number, silentMs: number): void {
    this.heard = false;
    this.pinged = pinged;
    this.doubted = false;
    this.silentMs = silentMs;
    this.timer = setTimeout(() => this.onTimer(), waitMs);
    this.timer.unref();
  }

  private onTimer(): void {
    this.timer = undefined;
    if (!this.owner.isBusy) {
      if (this.doubted && !this.heard) this.noteDoubt(this.silentMs);
      return;
    }
    if (this.heard) return this.listen();
    if (this.pinged) return this.owner.onSilence(this.silentMs);
    const { intervalMs, timeoutMs } = this.options;
    this.wait(true, timeoutMs, intervalMs + timeoutMs);
    this.owner.sendPing();
  }
}
