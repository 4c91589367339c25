import { CellError, pathTimeoutMs, SECOND } from "../../base/mod.ts";

/** A link is closed if its peer reads no queued byte, or adds no byte to a partial frame, for this long. */
export const STALL_MS = 30 * SECOND;

/** The state of a link that a `StallWatch` looks at. */
export interface Stallable {
  /** The number of bytes queued for sending to the peer. */
  readonly queuedBytes: number;
  /** The total number of bytes that have left this process. */
  readonly leftBytes: number;
  /** Bytes ever received. */
  readonly receivedBytes: number;
  /** Whether a frame has begun to arrive and is not complete. */
  readonly midFrame: boolean;
  /** See `Link.pathRttMs`. */
  readonly pathRttMs?: number | undefined;
  /** Called to close the link when it has stalled. */
  destroy(error: CellError): void;
}

/**
 * Watches a link that waits for its peer to read or to complete a frame, and closes the link if there is no progress.
 */
export class StallWatch {
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly link: Stallable) {}

  /** Schedules a check after STALL_MS, unless one is already scheduled. */
  start(): void {
    if (this.timer !== undefined) return;
    const { leftBytes, receivedBytes, pathRttMs } = this.link;
    const stallMs = pathTimeoutMs(STALL_MS, "call", pathRttMs);
    this.timer = setTimeout(() => {
      this.timer = undefined;
      this.check(leftBytes, receivedBytes, stallMs);
    }, stallMs);
    this.timer.unref();
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private check(leftBytesBefore: number, receivedBytesBefore: number, stallMs: number): void {
    const { link } = this;
    const waits = link.queuedBytes > 0;
    if (waits && link.leftBytes === leftBytesBefore) {
      link.destroy(lost(`the peer did not read for ${stallMs} ms while ${link.queuedBytes} bytes waited for it`));
    } else if (link.midFrame && !waits && link.receivedBytes === receivedBytesBefore) {
      link.destroy(lost(`the peer stopped in the middle of a frame ${stallMs} ms ago`));
    } else if (waits || link.midFrame) this.start();
  }
}

/** The error of a link that ended without either side having closed it. */
export function lost(why: string): CellError {
  return new CellError("UNAVAILABLE", `the connection is lost: ${why}`);
}
