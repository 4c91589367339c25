import { assert, CellError, type GrowableBuffer, MIB, MS, toCellError } from "../../base/mod.ts";
import {
  CLOSE_LINGER_MS,
  type Link,
  type LinkReceiver,
  type LinkTransport,
  type LocalPeer,
  lost,
  QUEUE_HIGH_BYTES,
  QUEUE_LOW_BYTES,
  type Stallable,
  StallWatch,
  type StreamLink,
} from "../../net/mod.ts";
import { type Frame, Kind } from "../../net/wire/mod.ts";
import { Doorbell, ring } from "./doorbell.ts";
import { UpgradeDriver, type UpgradeDriverOptions, type UpgradingLink } from "./transport_upgrade_driver.ts";
import { Polled, type Poller } from "../polling/mod.ts";
import { RingConsumer, RingFrameReader, RingProducer } from "../ring/mod.ts";
import type { RingIndex, Segment } from "../memory/mod.ts";

/**
 * A synchronous call yields the CPU after this many empty polls, about 20 us. The peer may have been woken on the same
 * core, and would otherwise wait for the end of this process's time slice.
 */
const POLLS_PER_YIELD = 512;
/** A synchronous call checks whether its peer is alive after this many empty polls: about once a millisecond. */
const POLLS_PER_PEER_CHECK = 16_384;
/** The payload limit for a frame that arrives before `start`. */
const EARLY_PAYLOAD_BYTES_MAX = 16 * MIB;
/** The interval at which a link polls for ring space while its socket is paused and cannot receive the doorbell. */
const PAUSED_POLL_MS = 1 * MS;

/** The options of a `LocalLink`. */
export type LocalLinkOptions = UpgradeDriverOptions & { readonly poller: Poller };

/**
 * A link between two processes on one machine. It starts on a Unix socket and switches to shared memory while in use,
 * each direction separately and without reordering frames. The socket then only wakes a sleeping peer (the doorbell)
 * and detects the peer's death.
 */
export class LocalLink extends Polled implements Link, LinkReceiver, Stallable, UpgradingLink {
  writer: GrowableBuffer;
  writable = true;
  isAwaited = true;

  #receiver: LinkReceiver | undefined;
  #payloadBytesMax = EARLY_PAYLOAD_BYTES_MAX;
  /** A frame that came before `start`. */
  #early: Frame | undefined;
  readonly #upgradeDriver: UpgradeDriver;
  readonly #stallWatch: StallWatch;
  #producer: RingProducer | undefined;
  #doorbell: Doorbell | undefined;
  #consumer: RingConsumer | undefined;
  /** Reads the incoming ring. It exists once the peer sends through the ring and `start` was called. */
  #inbox: RingFrameReader | undefined;
  /** Added to the current transport's byte count to give this link's `committedBytes`. */
  #socketOffsetBytes = 0;
  /** The bytes that were still queued for the ring when the link was lost. */
  #lostBytes = 0;
  #isPaused = false;
  #isClosing = false;
  #isClosed = false;
  #closeError: CellError | undefined;
  #lingerTimer: ReturnType<typeof setTimeout> | undefined;
  #pausedPollTimer: ReturnType<typeof setTimeout> | undefined;
  /** The number of polls since data last arrived. */
  #emptyPolls = 0;

  constructor(private readonly control: StreamLink<LocalPeer>, private readonly options: LocalLinkOptions) {
    super();
    this.writer = control.writer;
    this.#stallWatch = new StallWatch(this);
    if (options.role === "server") options.poller.keepContext();
    this.#upgradeDriver = new UpgradeDriver(this, control, options);
    control.start(this, EARLY_PAYLOAD_BYTES_MAX);
    if (!this.#isClosed) this.#upgradeDriver.begin();
  }

  get peer(): LocalPeer {
    return this.control.peer;
  }

  get transport(): LinkTransport {
    return this.#producer !== undefined && this.#consumer !== undefined ? "shm" : "uds";
  }

  /** Resolves when both directions use shared memory; rejects if the link stays on the socket. */
  get moved(): Promise<void> {
    return this.#upgradeDriver.done;
  }

  get committedBytes(): number {
    const { committedBytes } = this.#producer ?? this.control;
    return this.#socketOffsetBytes + committedBytes;
  }

  get queuedBytes(): number {
    return this.#lostBytes + (this.#producer ?? this.control).queuedBytes;
  }

  get leftBytes(): number {
    return this.committedBytes - this.queuedBytes;
  }

  /** Bytes ever received through the ring. */
  get receivedBytes(): number {
    return this.#inbox?.receivedBytes ?? 0;
  }

  get movedBytes(): number {
    return this.receivedBytes + (this.#producer?.committedBytes ?? 0);
  }

  get midFrame(): boolean {
    return this.control.midFrame || (this.#inbox?.midFrame ?? false);
  }

  start(receiver: LinkReceiver, payloadBytesMax: number): void {
    assert(this.#receiver === undefined, "a link is started once");
    this.#receiver = receiver;
    this.#payloadBytesMax = payloadBytesMax;
    if (this.#isClosed) return receiver.onClose(this.#closeError);
    this.control.limitPayload(payloadBytesMax);
    if (this.#consumer !== undefined) this.#read();
    const early = this.#early;
    if (early === undefined) return;
    this.#early = undefined;
    try {
      if (early.end - early.start <= payloadBytesMax) this.onFrame(early);
      else this.onOversized({ ...early, start: 0, end: 0 });
    } catch (thrown) {
      this.onViolation(toCellError(thrown, "INTERNAL"));
    }
    this.control.resume();
  }

  commit(): void {
    const producer = this.#producer;
    if (producer === undefined) {
      this.control.commit();
      this.writable = this.control.writable;
      return this.#upgradeDriver.onCommit();
    }
    try {
      producer.commit();
    } catch (thrown) {
      return this.#onBroken(thrown);
    }
    this.#afterSending(producer);
    this.#doorbell!.onCommit(this.isAwake && this.options.poller.isInTurn);
    if (this.isAwake) return;
    if (producer.queuedBytes > 0) this.options.poller.wake(this);
    else if (this.isAwaited) this.options.poller.expect(this);
  }

  flush(): void {
    if (this.#producer === undefined) this.control.flush();
    else this.#flushRing(this.#producer);
  }

  afterItem(): void {
    this.#doorbell?.afterItem();
  }

  receiveNow(): void {
    if (this.transport !== "shm") return this.control.receiveNow();
    if (this.poll() > 0) {
      this.#emptyPolls = 0;
      return;
    }
    if (++this.#emptyPolls % POLLS_PER_YIELD !== 0) return;
    this.options.poller.core.yieldCore();
    if (this.#emptyPolls % POLLS_PER_PEER_CHECK !== 0 || !this.control.isPeerGone) return;
    this.control.destroy(lost("the peer closed the connection"));
  }

  pause(): void {
    this.#isPaused = true;
    this.#inbox?.pause();
    if (this.#consumer === undefined) this.control.pause();
  }

  resume(): void {
    if (this.#isClosed) return;
    this.#isPaused = false;
    this.control.resume();
    this.#inbox?.resume();
    if (this.#consumer !== undefined) this.options.poller.wake(this);
  }

  ref(): void {
    // Make the poller time the wait for this answer from now, and not from when the previous answer arrived.
    this.isQuiet = false;
    this.isAwaited = true;
    this.control.ref();
    // Start polling for the answer, because the request may have been sent before this `ref`.
    if (!this.isAwake && this.#producer !== undefined) this.options.poller.expect(this);
  }

  unref(): void {
    this.isAwaited = false;
    this.control.unref();
  }

  close(error?: CellError): void {
    if (this.#isClosed || this.#isClosing) return;
    this.#isClosing = true;
    this.#closeError = error;
    this.#inbox?.stop();
    const producer = this.#producer;
    if (producer === undefined) return this.control.close(error);
    this.#flushRing(producer);
    if (this.#isClosed) return;
    if (producer.queuedBytes === 0) return this.control.close(error);
    this.#lingerTimer = setTimeout(() => this.destroy(error), CLOSE_LINGER_MS);
    // Resume the socket. While paused, it would notice neither the peer's wake-up signal nor its disconnect.
    this.control.resume();
    this.options.poller.wake(this);
  }

  destroy(error?: CellError): void {
    if (this.#isClosed) return;
    this.#isClosing = true;
    this.#closeError ??= error;
    this.#inbox?.stop();
    this.#producer?.endBurst();
    this.control.destroy(error);
  }

  // The methods that the poller calls.

  poll(): number {
    if (this.#isClosed) return 0;
    const producer = this.#producer;
    const inbox = this.#inbox;
    let moved = 0;
    try {
      if (producer !== undefined && producer.queuedBytes > 0 && this.#flushRing(producer)) moved = 1;
      if (inbox === undefined) return moved;
      const records = inbox.poll();
      if (records > 0 && !this.#isClosed && inbox.takeSpaceWake()) ring(this.control);
      return moved + records;
    } catch (thrown) {
      this.#onBroken(thrown);
      return 1;
    }
  }

  afterRound(): void {
    this.#doorbell?.settle();
  }

  wakeUp(): void {
    this.#inbox?.wake();
  }

  sleep(): boolean {
    if (this.#isClosed) return true;
    const producer = this.#producer;
    try {
      this.afterRound();
      if (producer !== undefined && producer.queuedBytes > 0) {
        if (!producer.waitForSpace()) return false;
        if (this.#missesDoorbell) this.#pollLater();
      }
      return this.#inbox?.sleep() ?? true;
    } catch (thrown) {
      this.#onBroken(thrown);
      return true;
    }
  }

  // The callbacks of the socket.

  onFrame(frame: Frame): void {
    if (frame.kind === Kind.upgrade) return this.#onUpgrade(frame);
    if (this.#isClosing) return;
    // A goaway may still use the socket, because a peer cannot report a corrupt ring through that ring.
    if (this.#consumer !== undefined && frame.kind !== Kind.goaway) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `a frame of kind ${frame.kind} came over the socket after the connection had moved`,
      );
    }
    if (this.#receiver !== undefined) return this.#receiver.onFrame(frame);
    const { start, end } = frame;
    this.#early = { ...frame, bytes: frame.bytes.slice(start, end), start: 0, end: end - start };
    this.control.pause();
    this.#upgradeDriver.onEarlyFrame();
  }

  onOversized(frame: Frame): void {
    if (this.#consumer === undefined && !this.#isClosing) this.#receiver?.onOversized(frame);
  }

  onViolation(error: CellError): void {
    if (this.#receiver === undefined) this.destroy(error);
    else this.#receiver.onViolation(error);
  }

  onWritable(): void {
    if (this.#producer !== undefined) return;
    this.writable = true;
    this.#receiver?.onWritable();
  }

  onClose(error: CellError | undefined): void {
    if (!this.#isClosing) this.#readRest();
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#closeError ??= error;
    this.options.poller.forget(this);
    this.#stallWatch.stop();
    clearTimeout(this.#lingerTimer);
    clearTimeout(this.#pausedPollTimer);
    this.#inbox?.stop();
    this.#leaveRing();
    this.#upgradeDriver.onClose(this.#closeError);
    this.#receiver?.onClose(this.#closeError);
  }

  // The methods that the upgrade driver calls.

  sendInRing(segment: Segment, index: RingIndex): void {
    const { committedBytes } = this.control;
    const producer = new RingProducer(
      segment.ring(index),
      (fromBytes, toBytes) => segment.allocateRing(index, fromBytes, toBytes),
    );
    this.#socketOffsetBytes = committedBytes;
    this.#producer = producer;
    this.#doorbell = new Doorbell(this.control, producer);
    this.writer = producer.writer;
    if (this.writable) return;
    this.writable = true;
    this.#receiver?.onWritable();
  }

  receiveInRing(segment: Segment, index: RingIndex): void {
    this.#consumer = new RingConsumer(segment.ring(index));
    if (this.#receiver !== undefined) this.#read();
  }

  // Private methods.

  #read(): void {
    const onPartial = () => this.#stallWatch.start();
    this.#inbox = new RingFrameReader(this.#consumer!, this.#receiver!, this.#payloadBytesMax, onPartial);
    if (this.#isPaused) this.#inbox.pause();
    this.options.poller.wake(this);
  }

  #onUpgrade({ bytes, start, end }: Frame): void {
    if (start < end) return this.#upgradeDriver.receive(bytes, start, end);
    if (this.#producer === undefined && this.#consumer === undefined) {
      throw new CellError("INVALID_ARGUMENT", "a wake-up arrived on a connection that does not use shared memory");
    }
    this.options.poller.answer(this);
  }

  #flushRing(producer: RingProducer): boolean {
    let hasMoved: boolean;
    try {
      hasMoved = producer.flush();
    } catch (thrown) {
      this.#onBroken(thrown);
      return true;
    }
    this.#afterSending(producer);
    this.#doorbell!.flush();
    if (this.#isClosing && producer.queuedBytes === 0) this.control.close(this.#closeError);
    return hasMoved;
  }

  #afterSending(producer: RingProducer): void {
    const { queuedBytes } = producer;
    if (queuedBytes === 0 && this.writable) return;
    if (queuedBytes > 0) this.#stallWatch.start();
    if (this.writable) this.writable = queuedBytes <= QUEUE_HIGH_BYTES;
    else if (queuedBytes < QUEUE_LOW_BYTES && !this.#isClosing) {
      this.writable = true;
      this.#receiver?.onWritable();
    }
  }

  /** Handles invalid data that the peer has written into the shared memory. */
  #onBroken(thrown: unknown): void {
    if (this.#isClosed) return;
    const error = toCellError(thrown, "INTERNAL");
    this.#inbox?.stop();
    this.#leaveRing();
    if (!this.#isClosing) this.onViolation(error);
    this.close(error);
    // Close the socket now: a pending close must no longer wait for ring space.
    this.control.close(this.#closeError);
  }

  /** Reads the records that the peer sent before it disconnected. */
  #readRest(): void {
    try {
      this.#inbox?.readRest();
    } catch (thrown) {
      this.#onBroken(thrown);
    }
  }

  /**
   * Whether the link cannot receive its peer's wake-up signals. Midway through the upgrade, a server writes to its ring
   * but still reads from the socket. If the socket is paused, the signal for free ring space is stuck behind unread
   * frames.
   */
  get #missesDoorbell(): boolean {
    return this.#isPaused && this.#consumer === undefined && !this.#isClosing;
  }

  #pollLater(): void {
    this.#pausedPollTimer ??= setTimeout(() => {
      this.#pausedPollTimer = undefined;
      if (this.control.isPeerGone) this.control.destroy(lost("the peer closed the connection"));
      else this.options.poller.wake(this);
    }, PAUSED_POLL_MS);
  }

  /** Detaches from the rings. Later commits are only counted. */
  #leaveRing(): void {
    const producer = this.#producer;
    if (producer !== undefined) {
      this.#doorbell!.close();
      const committedBytes = this.#socketOffsetBytes + producer.committedBytes;
      this.#lostBytes = producer.queuedBytes;
      this.#producer = undefined;
      this.writer = this.control.writer;
      // Queued doorbells do not count as committed bytes, and bytes from before the switch count as sent.
      this.#socketOffsetBytes = committedBytes - this.control.leftBytes;
    }
    this.#doorbell = undefined;
    this.#consumer = undefined;
  }
}
