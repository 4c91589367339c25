import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { STREAM_WINDOW_BYTES } from "../call_conventions/mod.ts";
import { SendWindow } from "./send_window.ts";

const RTT_MS = 40;
const BYTES_PER_MS = 20e6 / 8 / SECOND;
const PACKET_BYTES = 1448;
/** Behind a send window, BBR stays in its first phase. It then sends at almost three times the line's rate. */
const PACKETS_PER_MS = 5;
const DURATION_MS = 12 * SECOND;

interface Packet {
  arrivesAtMs: number;
  readonly onAnswer: (() => void) | undefined;
}

/** A byte stream whose router drops the packets that would wait for `bufferMs`. It resends them without slowing down. */
class DroppingLine {
  nowMs = 0;
  #freeAtMs = 0;
  readonly #unsent: Packet[] = [];
  readonly #undelivered: Packet[] = [];
  readonly #timers: (() => void)[][] = [];

  constructor(private readonly bufferMs: number) {}

  setTimer(callback: () => void, afterMs: number): void {
    (this.#timers[this.nowMs + afterMs] ??= []).push(callback);
  }

  send(bytes: number, onAnswer: () => void): void {
    for (let left = bytes; left > 0; left -= PACKET_BYTES) {
      const packet = { arrivesAtMs: Infinity, onAnswer: left <= PACKET_BYTES ? onAnswer : undefined };
      this.#unsent.push(packet);
      this.#undelivered.push(packet);
    }
  }

  passMillisecond(): void {
    for (const packet of this.#unsent.splice(0, PACKETS_PER_MS)) {
      if (this.#freeAtMs - this.nowMs > this.bufferMs) {
        this.setTimer(() => this.#unsent.unshift(packet), this.bufferMs + RTT_MS);
      } else {
        this.#freeAtMs = Math.max(this.#freeAtMs, this.nowMs) + PACKET_BYTES / BYTES_PER_MS;
        packet.arrivesAtMs = this.#freeAtMs + RTT_MS / 2;
      }
    }
    while ((this.#undelivered[0]?.arrivesAtMs ?? Infinity) <= this.nowMs) {
      const { onAnswer } = this.#undelivered.shift()!;
      if (onAnswer !== undefined) this.setTimer(onAnswer, RTT_MS / 2);
    }
    for (const callback of this.#timers[++this.nowMs] ?? []) callback();
  }
}

/** Times small requests, one after the other, beside an endless stream. `share` is the stream's part of the line. */
function besideStream(line: DroppingLine): { medianMs: number; share: number } {
  const window = new SendWindow(() => {}, () => line.nowMs, (callback, afterMs) => line.setTimer(callback, afterMs));
  const timesMs: number[] = [];
  let sentBytes = 0;
  let answeredBytes = 0;
  let isWaiting = false;
  const send = (bytes: number): void => {
    isWaiting = false;
    sentBytes += bytes;
    line.send(bytes, () => (answeredBytes += bytes, window.onPong()));
  };
  const ask = (startMs = line.nowMs): void => line.send(1, () => (timesMs.push(line.nowMs - startMs), ask()));
  for (ask(); line.nowMs < DURATION_MS; line.passMillisecond()) {
    while (!isWaiting && sentBytes - answeredBytes < STREAM_WINDOW_BYTES) {
      const bytes = window.pieceBytes;
      isWaiting = !window.admit(bytes, () => send(bytes));
      if (!isWaiting) send(bytes);
    }
  }
  const medianMs = timesMs.sort((one, other) => one - other)[timesMs.length >> 1]!;
  return { medianMs, share: answeredBytes / BYTES_PER_MS / DURATION_MS };
}

test.each([[30, 0.85], [15, 0.7]])("a loss at a buffer of %d ms starts no series of losses", (bufferMs, shareMin) => {
  const { medianMs, share } = besideStream(new DroppingLine(bufferMs));
  expect(medianMs).toBeLessThan(1.6 * RTT_MS);
  expect(share).toBeGreaterThan(shareMin);
});
