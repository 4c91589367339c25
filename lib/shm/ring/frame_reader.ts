import type { LinkReceiver } from "../../net/mod.ts";
import { FrameReader } from "../../net/wire/mod.ts";
import { RECORD_ALIGNMENT, type RecordSink, RING_BYTES_MAX } from "../memory/mod.ts";
import type { RingConsumer } from "./consumer.ts";

/** Records of one connection that are handled before the next connection has its turn. */
export const RECORDS_PER_POLL = 32;

/** Parses a ring's records into frames, and delivers them without copying. */
export class RingFrameReader implements RecordSink {
  /** Bytes ever received. */
  receivedBytes = 0;
  #isPaused = false;
  #isStopped = false;
  readonly #reader: FrameReader;

  /** `onPartial` is called after each record that leaves a frame incomplete. */
  constructor(
    private readonly consumer: RingConsumer,
    receiver: LinkReceiver,
    payloadBytesMax: number,
    private readonly onPartial: () => void,
  ) {
    this.#reader = new FrameReader(receiver, payloadBytesMax, "lent");
  }

  get midFrame(): boolean {
    return this.#reader.midFrame;
  }

  /** Delivers up to `RECORDS_PER_POLL` records, and returns their number. Throws if the ring is corrupt. */
  poll(): number {
    return this.#isPaused || this.#isStopped ? 0 : this.consumer.poll(this, RECORDS_PER_POLL);
  }

  /**
   * Delivers the records that the peer sent before it disconnected: at most one ring's worth, even if the peer keeps
   * writing.
   */
  readRest(): void {
    let recordsLeft = RING_BYTES_MAX / RECORD_ALIGNMENT;
    while (recordsLeft > 0) {
      const count = this.poll();
      if (count === 0) return;
      recordsLeft -= count;
    }
  }

  pause(): void {
    this.#isPaused = true;
    this.#reader.pause();
    this.consumer.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#reader.resume();
  }

  /** Stops delivery permanently, even in the middle of a poll. */
  stop(): void {
    this.#isStopped = true;
    this.#reader.stop();
    this.consumer.pause();
  }

  /** Requests a wake-up for the next record. Returns false instead if a record is available. */
  sleep(): boolean {
    return this.#isPaused || this.#isStopped || this.consumer.sleep();
  }

  /** Cancels the request for a wake-up. */
  wake(): void {
    this.consumer.wake();
  }

  /**
   * Whether to wake the peer, because it is waiting for space in the ring and enough is now free. If so, clears the
   * peer's waiting flag.
   */
  takeSpaceWake(): boolean {
    return this.consumer.takeSpaceWake();
  }

  onRecord(bytes: Uint8Array, start: number, end: number): void {
    this.receivedBytes += end - start;
    this.#reader.push(bytes, start, end);
    if (this.#reader.midFrame) this.onPartial();
  }
}
