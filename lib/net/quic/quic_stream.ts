import { type CellError, SECOND } from "../../base/mod.ts";
import { type ByteStream, lost } from "../link/mod.ts";
import { CloseCode, endError } from "./close_codes.ts";
import { FlowWindow } from "./flow_window.ts";
import { IDLE_MS_MIN } from "./quic_options.ts";
import { DRAINABLE, type QuicSession, type QuicStream } from "./runtime_bindings.ts";

/** How long an ended connection waits for its peer to have read all and to close it. */
export const END_LINGER_MS = 2 * SECOND;

/** The maximum delay between the runtime ending a stream and reporting the end of its session. */
export const SESSION_END_MS = 50;

/** The interval at which a paused stream checks whether its peer has exceeded the window. */
const OVERRUN_CHECK_MS = 20;

const NANOSECONDS_PER_MS = 1e6;

/** The callbacks of a `QuicByteStream`. */
export interface QuicStreamOwner {
  /** Receives a chunk. The callee takes ownership of the bytes. */
  onData(chunk: Uint8Array): void;
  /** Called when the stream accepts writes again. */
  onDrain(): void;
  /** Called exactly once, as the last callback. `error` is undefined if the peer ended the stream gracefully. */
  onClosed(error: CellError | undefined): void;
}

/**
 * Presents a QUIC connection as a `ByteStream`. One bidirectional stream carries the bytes and another carries flow
 * control grants. The byte stream ends with the session.
 *
 * The runtime delivers data only through an async iterator, in batches of up to 16 chunks. A paused stream stops in the
 * middle of a batch and requests no more, so that the peer exhausts its window (`FlowWindow`).
 */
export class QuicByteStream implements ByteStream {
  private paused = false;
  private resumed: (() => void) | undefined;
  private isOver = false;
  private isEnding = false;
  private isWaitingForDrain = false;
  private heardAtMs = performance.now();
  private readonly window: FlowWindow;
  private overrunTimer: ReturnType<typeof setInterval> | undefined;
  private endTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly session: QuicSession,
    private readonly stream: QuicStream,
    private owner: QuicStreamOwner,
    windowBytes: number,
  ) {
    this.window = new FlowWindow(windowBytes, () => this.onRoom());
    // Without a handler the runtime reports each lost connection as an unhandled rejection.
    stream.onerror = () => {};
    session.closed.then(() => this.onSessionClosed(undefined), (error: Error) => this.onSessionClosed(error));
    void this.read();
  }

  /** QUIC's smoothed round trip (RFC 9002, section 5.3); undefined once the connection is over. */
  get rttMs(): number | undefined {
    return this.isOver ? undefined : Number(this.session.stats.smoothedRtt) / NANOSECONDS_PER_MS;
  }

  /** Sends all further callbacks to `owner`. */
  handOver(owner: QuicStreamOwner): void {
    this.owner = owner;
  }

  /** Attaches the stream that carries the flow control grants. */
  openWindow(stream: QuicStream): void {
    this.window.open(stream);
  }

  write(bytes: Uint8Array<ArrayBuffer>, offset: number, byteCount: number): number {
    if (this.isOver || this.isEnding) return -1;
    // The runtime's writer refuses writes while its drain is awaited.
    if (this.isWaitingForDrain) return 0;
    const { writer } = this.stream;
    const room = writer.desiredSize;
    if (room === null) return -1;
    const taken = Math.min(room, byteCount, this.window.room);
    if (taken > 0 && !writer.writeSync(bytes.subarray(offset, offset + taken))) return -1;
    this.window.onSent(taken);
    // Wait for a drain only if the writer was the limit. If the window was, the peer's next grant resumes writing.
    if (taken < byteCount && taken === room) this.waitForDrain();
    return taken;
  }

  pause(): void {
    this.paused = true;
    this.overrunTimer ??= setInterval(() => this.checkOverrun(), OVERRUN_CHECK_MS);
    this.overrunTimer.unref();
  }

  resume(): void {
    this.paused = false;
    clearInterval(this.overrunTimer);
    this.overrunTimer = undefined;
    const { resumed } = this;
    this.resumed = undefined;
    resumed?.();
  }

  /** The runtime's QUIC sockets support neither `ref` nor `unref`. `UnrefLinger` approximates them. */
  ref(): void {}
  unref(): void {}

  end(): void {
    if (this.isOver || this.isEnding) return;
    this.isEnding = true;
    this.resume();
    this.stream.writer.endSync();
    this.endTimer = setTimeout(() => this.destroy(CloseCode.done), END_LINGER_MS);
  }

  terminate(): void {
    this.destroy(CloseCode.destroyed);
  }

  /** Closes the session immediately, and sends the peer the code and reason. The owner gets no callback. */
  destroy(code: number, reason = ""): void {
    this.isOver = true;
    clearTimeout(this.endTimer);
    this.resume();
    this.session.destroy(undefined, { code, type: "application", reason });
  }

  private waitForDrain(): void {
    if (this.isWaitingForDrain) return;
    this.isWaitingForDrain = true;
    const drained = this.stream.writer[DRAINABLE]() ?? Promise.resolve();
    // The promise rejects when the stream ends, which is reported elsewhere.
    drained.then(() => {
      this.isWaitingForDrain = false;
      this.onRoom();
    }, () => {});
  }

  private onRoom(): void {
    if (!this.isOver && !this.isWaitingForDrain) this.owner.onDrain();
  }

  /** Disconnects a peer that exceeds its grant, because it would fill the memory of a paused reader. */
  private checkOverrun(): void {
    if (this.isOver || !this.window.isOverrun(Number(this.stream.stats.bytesAccumulated))) return;
    this.destroy(CloseCode.protocol, "more was sent than was granted");
    this.owner.onClosed(lost("the peer sent more than it was granted"));
  }

  private async read(): Promise<void> {
    try {
      for await (const batch of this.stream) {
        for (const chunk of batch) {
          while (this.paused && !this.isOver) await new Promise<void>((resolve) => this.resumed = resolve);
          if (this.isOver) return;
          this.heardAtMs = performance.now();
          this.window.onConsumed(chunk.length);
          this.owner.onData(chunk);
        }
      }
    } catch (error) {
      // The stream was reset or the session has ended. Wait briefly, because the session reports a better reason.
      afterSessionEnd(() => this.fail(error as Error));
      return;
    }
    // On an idle timeout, the runtime first ends the stream as if the peer had, and ends the session soon after.
    const wasSilent = performance.now() - this.heardAtMs >= IDLE_MS_MIN;
    if (wasSilent) afterSessionEnd(() => this.onPeerEnd());
    else this.onPeerEnd();
  }

  /** The peer has sent its last byte and waits for the session to be closed. */
  private onPeerEnd(): void {
    if (this.isOver || this.session.destroyed) return;
    this.isOver = true;
    this.stream.writer.endSync();
    void this.session.close({ code: CloseCode.done, type: "application" });
    this.owner.onClosed(undefined);
  }

  private onSessionClosed(error: Error | undefined): void {
    clearTimeout(this.endTimer);
    this.fail(error);
  }

  private fail(error: Error | undefined): void {
    if (this.isOver) return;
    this.isOver = true;
    this.resume();
    this.session.destroy(undefined, { code: CloseCode.destroyed, type: "application" });
    this.owner.onClosed(this.isEnding ? undefined : endError(error));
  }
}

/**
 * Runs `work` after the runtime has had time to report the session's end. It chains two timers, because after a pause
 * of this process the first fires before any pending events are delivered.
 */
function afterSessionEnd(work: () => void): void {
  setTimeout(() => setTimeout(work, SESSION_END_MS / 2), SESSION_END_MS / 2);
}
