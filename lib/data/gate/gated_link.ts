import { CellError, GrowableBuffer } from "../../base/mod.ts";
import { type Link, type LinkReceiver, type LinkTransport, type Peer, QUEUE_HIGH_BYTES } from "../../net/mod.ts";
import { type Frame, Kind } from "../../net/wire/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { endingFrames, frameAt, revealsNoData } from "./held_frames.ts";
import type { SyncRound } from "./sync_round.ts";

/** The part of `OutputGate` that a `GatedLink` uses. */
interface LinkGate {
  readonly onOutput?: (() => void) | undefined;
  check(): SyncRound | undefined;
  syncBlocking(): void;
}

/**
 * Consecutive outgoing frames that wait for the same replication round. Without a `round`, they wait only for the
 * frames before them.
 */
interface Batch {
  readonly round: SyncRound | undefined;
  frames: Frame[];
}

/**
 * A link that holds outgoing frames, in order, until the output gate releases them. It has its own buffer, because the
 * peer could read a shared-memory buffer early.
 */
export class GatedLink implements Link, LinkReceiver {
  readonly writer = new GrowableBuffer();
  readonly peer: Peer;
  readonly stopping?: Promise<CellError>;
  readonly readTcpState: Link["readTcpState"];
  #receiver!: LinkReceiver;
  #held: Batch[] = [];
  #heldBytes = 0;
  /**
   * The total size of the frames that were dropped after a failed sync. They count as sent bytes, or else a later
   * request that reached the peer could appear unsent.
   */
  #droppedBytes = 0;
  #closing: { readonly error: CellError | undefined } | undefined;

  constructor(
    private readonly inner: Link,
    private readonly gate: LinkGate,
    private readonly side: "server" | "client",
  ) {
    this.peer = inner.peer;
    this.readTcpState = inner.readTcpState;
    if (inner.stopping !== undefined) this.stopping = inner.stopping;
  }

  get transport(): LinkTransport {
    return this.inner.transport;
  }

  get committedBytes(): number {
    return this.inner.committedBytes + this.#heldBytes + this.#droppedBytes;
  }

  get queuedBytes(): number {
    return this.inner.queuedBytes + this.#heldBytes;
  }

  get writable(): boolean {
    return this.inner.writable && this.#heldBytes <= QUEUE_HIGH_BYTES;
  }

  get midFrame(): boolean {
    return this.inner.midFrame;
  }

  start(receiver: LinkReceiver, payloadBytesMax: number): void {
    this.#receiver = receiver;
    this.inner.start(this, payloadBytesMax);
  }

  commit(): void {
    const { writer, inner } = this;
    let isAnySent = false;
    for (let offset = 0; offset < writer.length;) {
      const frame = frameAt(writer, offset);
      offset += frame.end;
      const isFree = revealsNoData(frame);
      if (!isFree) this.gate.onOutput?.();
      const round = isFree ? undefined : this.gate.check();
      if (isFree || (round === undefined && this.#held.length === 0)) {
        inner.writer.append(frame.bytes);
        isAnySent = true;
      } else this.#hold(frame, round);
    }
    writer.reset();
    if (isAnySent) inner.commit();
  }

  /**
   * Receives frames for a synchronous RPC call. That call blocks the event loop, so this first blocks until the pending
   * writes are replicated, and sends the frames that were held back.
   */
  receiveNow(): void {
    if (this.#held.length > 0) {
      if (this.#held.some(isWaiting)) this.gate.syncBlocking();
      this.#release();
    }
    this.inner.receiveNow();
  }

  close(error?: CellError): void {
    this.#closing ??= { error };
    if (this.#held.length === 0) this.inner.close(error);
  }

  readonly flush = (): void => this.inner.flush();
  readonly afterItem = (): void => this.inner.afterItem?.();
  readonly pause = (): void => this.inner.pause();
  readonly resume = (): void => this.inner.resume();
  readonly ref = (): void => this.inner.ref();
  readonly unref = (): void => this.inner.unref();
  readonly destroy = (error?: CellError): void => this.inner.destroy(error);

  onFrame(frame: Frame): void {
    if (this.#closing === undefined) this.#receiver.onFrame(frame);
  }

  onOversized(frame: Frame): void {
    if (this.#closing === undefined) this.#receiver.onOversized(frame);
  }

  onViolation(error: CellError): void {
    this.#receiver.onViolation(error);
  }

  onWritable(): void {
    if (this.writable && this.#closing === undefined) this.#receiver.onWritable();
  }

  onClose(error: CellError | undefined): void {
    this.#closing ??= { error };
    this.#held = [];
    this.#receiver.onClose(error);
  }

  #hold(frame: Frame, round: SyncRound | undefined): void {
    frame.bytes = frame.bytes.slice();
    this.#heldBytes += frame.end;
    const last = this.#held.at(-1);
    if (last !== undefined && last.round === round) return void last.frames.push(frame);
    this.#held.push({ round, frames: [frame] });
    outsideCalls(() => void round?.ended.then(() => this.#release()));
  }

  #release(): void {
    const wasFull = this.#heldBytes > QUEUE_HIGH_BYTES;
    while (this.#held.length > 0 && !isWaiting(this.#held[0]!)) {
      const { round, frames } = this.#held[0]!;
      if (round?.outcome instanceof CellError) this.#fail(frames, round.outcome);
      else {
        this.#heldBytes -= byteCount(frames);
        this.#held.shift();
        this.#send(frames);
      }
    }
    this.inner.flush();
    if (this.#closing !== undefined) this.close(this.#closing.error);
    else if (wasFull) this.onWritable();
  }

  /**
   * Fails the calls that have frames in the oldest held batch, for both the client and the server. Their frames in
   * later batches are dropped too, so that no stream has a gap.
   */
  #fail(frames: readonly Frame[], error: CellError): void {
    const calls = new Map(frames.map((frame) => [frame.callId, frame]));
    const endings = [...calls.values()].flatMap((frame) => endingFrames(frame, error));
    const sentKind = this.side === "server" ? Kind.error : Kind.cancel;
    for (const frame of endings) if (frame.kind !== sentKind) this.onFrame(frame);
    for (const batch of this.#held) {
      const bytes = byteCount(batch.frames.filter(({ callId }) => calls.has(callId)));
      batch.frames = batch.frames.filter(({ callId }) => !calls.has(callId));
      this.#heldBytes -= bytes;
      this.#droppedBytes += bytes;
    }
    this.#held.shift();
    this.#send(endings.filter(({ kind }) => kind === sentKind));
  }

  /** Sends the frames with a single commit, since a commit may run callbacks that write more frames. */
  #send(frames: readonly Frame[]): void {
    for (const { bytes } of frames) this.inner.writer.append(bytes);
    if (frames.length > 0) this.inner.commit();
  }
}

function isWaiting({ round }: Batch): boolean {
  return round !== undefined && round.outcome === undefined;
}

function byteCount(frames: readonly Frame[]): number {
  return frames.reduce((sum, { end }) => sum + end, 0);
}
