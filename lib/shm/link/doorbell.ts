import { MS } from "../../base/mod.ts";
import { FLUSH_BYTES, type StreamLink } from "../../net/mod.ts";
import { beginFrame, endFrame, HEADER_BYTES, Kind } from "../../net/wire/mod.ts";
import type { RingProducer } from "../ring/mod.ts";

/** Stream items within this time of each other share one wake-up of the peer. */
const ITEM_FLUSH_MS = 0.2 * MS;
/**
 * After this many stream items without a flush, the clock is read only once every `ITEMS_PER_CLOCK_READ` items. Reading
 * the clock costs a quarter as much as sending a small item.
 */
const QUICK_ITEMS_MIN = 32;
const ITEMS_PER_CLOCK_READ = 8;

/** The producers of this process's connections. */
const producers = new Set<RingProducer>();
let isExiting = false;

/**
 * Publishes the pending ring records at process exit, when no microtask would do it any more. The closing socket then
 * wakes the peer.
 */
function onExit(): void {
  isExiting = true;
  for (const producer of producers) producer.endBurst();
}

/**
 * Wakes the peer of a shared-memory connection by sending an empty upgrade frame over its Unix socket. It rings once
 * for all frames of a tick, because a peer that is woken for the first of eight answers would send its next requests
 * one by one. In a long burst it rings after the first frames, so that both sides work in parallel.
 */
export class Doorbell {
  /** The `committedBytes` at the last check of whether the peer sleeps. */
  #rungBytes = 0;
  #isSettled = true;
  #nextItemFlushMs = 0;
  /** The number of stream items since `afterItem` last flushed. */
  #quickItems = 0;
  #isScheduled = false;
  readonly #scheduled = () => {
    this.#isScheduled = false;
    this.settle();
  };

  constructor(private readonly socket: StreamLink, private readonly producer: RingProducer) {
    if (producers.size === 0) process.prependListener("exit", onExit);
    producers.add(producer);
  }

  /** Records a commit, and schedules `settle` in a microtask unless `settles` says that the caller will call it. */
  onCommit(settles: boolean): void {
    if (isExiting) return this.producer.endBurst();
    this.#isSettled = false;
    if (this.producer.committedBytes - this.#rungBytes >= FLUSH_BYTES) this.#ringIfAsleep();
    if (settles || this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(this.#scheduled);
  }

  /**
   * Flushes periodically during a stream. A CPU-bound source never lets the tick end, so its items cannot wait for
   * that.
   */
  afterItem(): void {
    if (++this.#quickItems > QUICK_ITEMS_MIN && this.#quickItems % ITEMS_PER_CLOCK_READ !== 0) return;
    const nowMs = performance.now();
    if (nowMs < this.#nextItemFlushMs) return;
    this.#nextItemFlushMs = nowMs + ITEM_FLUSH_MS;
    this.#quickItems = 0;
    this.flush();
  }

  /** Calls `flush` if anything was committed since the last flush. */
  settle(): void {
    if (!this.#isSettled) this.flush();
  }

  /** Publishes all records, and rings if the other side sleeps. */
  flush(): void {
    this.#isSettled = true;
    this.producer.endBurst();
    this.#ringIfAsleep();
  }

  /** Publishes all records; the connection sends no more in this ring. */
  close(): void {
    this.producer.endBurst();
    producers.delete(this.producer);
    if (producers.size === 0) process.off("exit", onExit);
  }

  #ringIfAsleep(): void {
    this.#rungBytes = this.producer.committedBytes;
    if (this.producer.takeWake()) ring(this.socket);
  }
}

/** Sends a wake-up frame, unless one is still queued on the socket. */
export function ring(socket: StreamLink): void {
  if (socket.queuedBytes >= HEADER_BYTES) return;
  endFrame(socket.writer, beginFrame(socket.writer, Kind.upgrade, 0, 0, 0, 0, 0));
  socket.commit();
  socket.flush();
}
