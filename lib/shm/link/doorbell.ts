import { MS } from "../../base/mod.ts";
import { FLUSH_BYTES, type StreamLink } from "../../net/mod.ts";
import { beginFrame, endFrame, HEADER_BYTES, Kind } from "../../net/wire/mod.ts";
import type { RingProducer } from "../ring/mod.ts";

/** Items of streams that follow each other within this time share a doorbell. */
const ITEM_FLUSH_MS = 0.2 * MS;
/** The clock costs a quarter as much as a small item. After so many quick items it is read for one in `ITEMS_PER_CLOCK_READ`. */
const QUICK_ITEMS_MIN = 32;
const ITEMS_PER_CLOCK_READ = 8;

/** The producers of this process's connections. */
const producers = new Set<RingProducer>();
let isExiting = false;

/** No microtask runs after an exit, so the held records are published here. The socket's end wakes the other side. */
function onExit(): void {
  isExiting = true;
  for (const producer of producers) producer.endBurst();
}

/**
 * Wakes the other side of a moved connection: an empty upgrade frame over the socket that the connection began on. It rings
 * once for all that a turn commits, since who is woken for the first of eight answers asks again one by one; but not later
 * than after the first ones of many, so that both sides work at the same time.
 */
export class Doorbell {
  /** What was committed when it was last looked whether the other side sleeps. */
  #rungBytes = 0;
  #isSettled = true;
  #nextItemFlushMs = 0;
  /** Items since the last one that was flushed. */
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

  /** Frames were committed. `settle` is called by the end of the code that runs now, by the caller when `settles`. */
  onCommit(settles: boolean): void {
    if (isExiting) return this.producer.endBurst();
    this.#isSettled = false;
    if (this.producer.committedBytes - this.#rungBytes >= FLUSH_BYTES) this.#ringIfAsleep();
    if (settles || this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(this.#scheduled);
  }

  /** An item of a stream was committed. A source that only computes lets no turn end, so its items cannot wait for that. */
  afterItem(): void {
    if (++this.#quickItems > QUICK_ITEMS_MIN && this.#quickItems % ITEMS_PER_CLOCK_READ !== 0) return;
    const nowMs = performance.now();
    if (nowMs < this.#nextItemFlushMs) return;
    this.#nextItemFlushMs = nowMs + ITEM_FLUSH_MS;
    this.#quickItems = 0;
    this.flush();
  }

  /** Like `flush`, if something was committed since. */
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

/** One that still waits in the socket is heard as well. */
export function ring(socket: StreamLink): void {
  if (socket.queuedBytes >= HEADER_BYTES) return;
  endFrame(socket.writer, beginFrame(socket.writer, Kind.upgrade, 0, 0, 0, 0, 0));
  socket.commit();
  socket.flush();
}
