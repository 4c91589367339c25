import { assert, CellError, GrowableBuffer, KIB, MIB, SECOND } from "../../base/mod.ts";
import { isHungUp } from "../../host/sys/mod.ts";
import { type Frame, FrameReader, type FrameSink } from "../wire/mod.ts";
import type { Link, LinkReceiver, LinkTransport, Peer, TcpState } from "./link.ts";
import { lost, StallWatch } from "./stall_watch.ts";

/**
 * Committed bytes beyond this are sent at once instead of at the end of the turn, so that the peer works on the first
 * forty small calls of a turn while the others are encoded. With 64 calls in flight between two processes on two cores:
 * 300 k calls/s when everything waits for the end of the turn, 500 k/s at 2 KiB, 430 k/s at 512 bytes.
 */
export const FLUSH_BYTES = 2 * KIB;
/** The high-water mark: a link with more queued bytes is not writable. */
export const QUEUE_HIGH_BYTES = 1 * MIB;
/** The low-water mark: a link becomes writable again below this many queued bytes. */
export const QUEUE_LOW_BYTES = 256 * KIB;
/** How long a closing link waits for its peer to read the queued bytes. */
export const CLOSE_LINGER_MS = 2 * SECOND;
/** How long a link keeps reading after a write has failed, to receive the peer's last bytes. */
const BROKEN_LINGER_MS = 10;
/** First size of the outgoing buffer of a link. Most calls fit, and an idle service pays it per connection. */
const WRITER_BYTES = 1 * KIB;
/** The queue is moved to the front of its buffer when at least this much in front of it has been sent. */
const COMPACT_BYTES_MIN = 256 * KIB;

/** The byte stream under a `StreamLink`. The runtime's sockets implement it directly. */
export interface ByteStream {
  /** The file descriptor, if the stream is a kernel socket. */
  readonly fd?: number;
  readonly localAddress?: string;
  /**
   * Writes as much of the range as possible without blocking. Returns the number of bytes written; negative if the
   * stream is closed.
   */
  write(bytes: Uint8Array<ArrayBuffer>, offset: number, byteCount: number): number;
  pause(): void;
  resume(): void;
  /** `ref` makes the stream keep the process alive, which is the default. `unref` undoes that. */
  ref(): void;
  unref(): void;
  /** Closes gracefully: bytes already written still reach the peer. */
  end(): void;
  /** Closes at once. */
  terminate(): void;
}

/** The options of a `StreamLink`. */
export interface StreamLinkOptions {
  /**
   * Whether to batch writes, for streams with expensive writes such as TLS records. After the first write of an
   * event-loop tick, less than FLUSH_BYTES waits for the end of the tick. A generator yields each stream item in its
   * own microtask, so over TLS batching raises 250 k items/s to 1.2 M/s. A single call is equally fast either way.
   * @default false
   */
  gathers?: boolean;
  /**
   * The high-water mark of the queue; the low-water mark is a quarter of it. Lower it for numerous untrusted peers.
   * @default QUEUE_HIGH_BYTES
   */
  queueHighBytes?: number;
  /** See `Link.readTcpState`. */
  readTcpState?: ((stream: ByteStream, link: StreamLink) => TcpState | undefined) | undefined;
}

/**
 * A link over any byte stream. The stream's owner calls `onData`, `onDrain` and `onClosed`.
 *
 * Outgoing frames are consecutive in `writer`: [0, sent) has been sent, [sent, committed) is queued, and the next frame
 * is encoded after that.
 */
export class StreamLink<Who extends Peer = Peer> implements Link, FrameSink {
  readonly writer = new GrowableBuffer(WRITER_BYTES);
  committedBytes = 0;
  writable = true;
  pathRttMs: number | undefined = undefined;
  readonly readTcpState: Link["readTcpState"];

  private sent = 0;
  private committed = 0;
  /** Whether the last write was partial. Writing resumes in `onDrain`. */
  private blocked = false;
  private flushScheduled = false;
  /** Whether this tick has already had a write, so that further frames wait for its end. Set only with `gathers`. */
  private inWrittenTurn = false;
  private receiver: LinkReceiver | undefined;
  private reader: FrameReader | undefined;
  /** The chunks that arrived before `start`. */
  private early: Uint8Array[] = [];
  private closing = false;
  private closed = false;
  private closeError: CellError | undefined;
  private lingerTimer: ReturnType<typeof setTimeout> | undefined;
  private readonly stallWatch: StallWatch;
  /** Bytes ever received. */
  receivedBytes = 0;
  private readonly scheduledFlush = () => {
    this.flushScheduled = false;
    this.flush();
    if (this.options.gathers !== true || this.inWrittenTurn) return;
    this.inWrittenTurn = true;
    setImmediate(this.onTurnEnd);
  };
  private readonly onTurnEnd = () => {
    this.inWrittenTurn = false;
    this.flushScheduled = false;
    this.flush();
  };

  constructor(
    private readonly stream: ByteStream,
    readonly peer: Who,
    readonly transport: LinkTransport,
    private readonly options: StreamLinkOptions = {},
  ) {
    this.stallWatch = new StallWatch(this);
    const { readTcpState } = options;
    this.readTcpState = readTcpState && (() => this.closed ? undefined : readTcpState(stream, this));
  }

  get queuedBytes(): number {
    return this.committed - this.sent;
  }

  /** Whether the peer has disconnected. It polls the socket, so it knows before the event loop reports the close. */
  get isPeerGone(): boolean {
    const { fd } = this.stream;
    return this.closed || (fd !== undefined && isHungUp(fd));
  }

  /** The error with which the link has closed; undefined while it is open, and after a graceful end. */
  get loss(): CellError | undefined {
    return this.closed ? this.closeError : undefined;
  }

  /** Bytes that have left this process. */
  get leftBytes(): number {
    return this.committedBytes - this.queuedBytes;
  }

  get midFrame(): boolean {
    return this.reader?.midFrame ?? false;
  }

  start(receiver: LinkReceiver, payloadBytesMax: number): void {
    assert(this.receiver === undefined, "a link is started once");
    this.receiver = receiver;
    if (this.closed) return receiver.onClose(this.closeError);
    this.reader = new FrameReader(this, payloadBytesMax);
    const early = this.early;
    if (early.length === 0) return;
    this.early = [];
    for (const chunk of early) this.onData(chunk);
    this.stream.resume();
  }

  /** Sets the maximum payload size of incoming frames. */
  limitPayload(payloadBytesMax: number): void {
    if (this.reader !== undefined) this.reader.payloadBytesMax = payloadBytesMax;
  }

  commit(): void {
    const { writer } = this;
    this.committedBytes += writer.length - this.committed;
    this.committed = writer.length;
    if (this.closed) this.forgetQueue();
    else if (this.blocked) this.updateWritable();
    else if (this.committed - this.sent >= FLUSH_BYTES) this.flush();
    else if (!this.flushScheduled) {
      this.flushScheduled = true;
      if (!this.inWrittenTurn) queueMicrotask(this.scheduledFlush);
    }
  }

  flush(): void {
    const count = this.committed - this.sent;
    if (count === 0 || this.blocked || this.closed) return;
    const { writer } = this;
    const taken = this.stream.write(writer.bytes, this.sent, count);
    if (taken < 0) return this.onBroken();
    this.sent += taken;
    if (taken === count) {
      if (writer.length === this.sent) {
        writer.reset();
        this.sent = this.committed = 0;
      }
    } else {
      this.blocked = true;
      this.compact();
      this.stallWatch.start();
    }
    this.updateWritable();
  }

  receiveNow(): void {
    throw new CellError(
      "FAILED_PRECONDITION",
      `receiving without the event loop: expected a link over shared memory, found one over ${this.transport}`,
    );
  }

  pause(): void {
    this.reader?.pause();
    this.stream.pause();
  }

  resume(): void {
    if (this.closed) return;
    this.stream.resume();
    this.reader?.resume();
  }

  ref(): void {
    if (!this.closed) this.stream.ref();
  }

  unref(): void {
    if (!this.closed) this.stream.unref();
  }

  close(error?: CellError): void {
    if (this.closed || this.closing) return;
    this.closing = true;
    this.closeError = error;
    this.reader?.stop();
    this.flush();
    if (this.queuedBytes === 0) return this.finish();
    // Resume reading, because a paused stream would not notice that its peer has disconnected.
    this.stream.resume();
    this.lingerTimer ??= setTimeout(() => this.destroy(this.closeError), CLOSE_LINGER_MS);
  }

  destroy(error?: CellError): void {
    if (this.closed) return;
    this.closeError ??= error;
    this.stream.terminate();
    this.onClosed();
  }

  /** Handles a received chunk. The link takes ownership of the bytes. */
  onData(chunk: Uint8Array): void {
    if (this.closed || this.closing) return;
    if (this.reader === undefined) {
      this.early.push(chunk);
      this.stream.pause();
      return;
    }
    this.receivedBytes += chunk.length;
    // Flush all replies to this chunk together once it has been processed, which saves scheduling a microtask.
    const flushesAfter = !this.flushScheduled && this.options.gathers !== true;
    if (flushesAfter) this.flushScheduled = true;
    try {
      this.reader.push(chunk);
    } finally {
      if (flushesAfter) this.scheduledFlush();
    }
    if (this.reader.midFrame) this.stallWatch.start();
  }

  /** Resumes writing when the stream has drained. A spurious call is harmless. */
  onDrain(): void {
    if (this.closed) return;
    this.blocked = false;
    this.flush();
    if (this.closing && this.queuedBytes === 0) this.finish();
  }

  /** Handles the close of the stream. */
  onClosed(error?: Error): void {
    if (this.closed) return;
    this.closed = true;
    if (error !== undefined && !this.closing) this.closeError ??= lost(error.message);
    clearTimeout(this.lingerTimer);
    this.stallWatch.stop();
    this.reader?.stop();
    this.early = [];
    this.forgetQueue();
    this.receiver?.onClose(this.closeError);
  }

  onFrame(frame: Frame): void {
    this.receiver!.onFrame(frame);
  }

  onOversized(frame: Frame): void {
    this.receiver!.onOversized(frame);
  }

  onViolation(error: CellError): void {
    this.receiver!.onViolation(error);
  }

  private finish(): void {
    this.stream.end();
    this.onClosed();
  }

  /** Handles a failed write. The peer's last bytes, such as its reason for closing, may still be readable. */
  private onBroken(): void {
    this.blocked = true;
    this.lingerTimer ??= setTimeout(() => this.destroy(lost("the peer closed the connection")), BROKEN_LINGER_MS);
  }

  private updateWritable(): void {
    const queued = this.committed - this.sent;
    const highBytes = this.options.queueHighBytes ?? QUEUE_HIGH_BYTES;
    if (this.writable) this.writable = queued <= highBytes;
    else if (queued < Math.min(QUEUE_LOW_BYTES, highBytes / 4) && !this.closing) {
      this.writable = true;
      this.receiver?.onWritable();
    }
  }

  private compact(): void {
    const { writer } = this;
    if (this.sent < COMPACT_BYTES_MIN || this.sent < writer.length / 2) return;
    writer.bytes.copyWithin(0, this.sent, writer.length);
    writer.length -= this.sent;
    this.committed -= this.sent;
    this.sent = 0;
  }

  /**
   * Frees the queue after the stream has closed. `queuedBytes` keeps its value, so that callers know which bytes were
   * never sent.
   */
  private forgetQueue(): void {
    const queued = this.queuedBytes;
    this.writer.reset();
    this.sent = -queued;
    this.committed = 0;
  }
}
