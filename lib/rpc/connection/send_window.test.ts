import { expect, test } from "bun:test";
import { KIB } from "../../base/mod.ts";
import { FIRST_WINDOW_BYTES, SendWindow } from "./send_window.ts";

/** A path with one bottleneck and an endless buffer. `rttMs` may change with the time. */
interface Path {
  readonly megabits: number;
  rttMs(nowMs: number): number;
}

/** Runs endless streams on a virtual clock. The figures begin at `settledMs`. */
function simulate(
  { megabits, rttMs }: Path,
  streams: number,
  settledMs = 3000,
): { share: number; queueMsMax: number; sent: number[] } {
  const endMs = 60_000;
  const bytesPerMs = megabits * 1000 / 8;
  const pongsAtMs: number[] = [];
  const sent: number[] = Array(streams).fill(0);
  let nowMs = 0;
  let freeAtMs = 0;
  let queueMsMax = 0;
  const timers: { readonly atMs: number; readonly callback: () => void }[] = [];
  const window = new SendWindow(
    () => pongsAtMs.push(Math.max(nowMs, freeAtMs) + rttMs(nowMs)),
    () => nowMs,
    (callback, afterMs) => timers.push({ atMs: nowMs + afterMs, callback }),
  );
  const send = (stream: number, bytes: number): void => {
    freeAtMs = Math.max(nowMs, freeAtMs) + bytes / bytesPerMs;
    if (nowMs < settledMs) return;
    sent[stream]! += bytes;
    queueMsMax = Math.max(queueMsMax, freeAtMs - nowMs);
  };
  const pump = (stream: number): void => {
    for (;;) {
      const bytes = window.pieceBytes;
      if (!window.admit(bytes, () => (send(stream, bytes), pump(stream)))) return;
      send(stream, bytes);
    }
  };
  sent.forEach((_, stream) => pump(stream));
  while (nowMs < endMs) {
    const timer = (timers[0]?.atMs ?? Infinity) < (pongsAtMs[0] ?? Infinity) ? timers.shift() : undefined;
    nowMs = Math.max(nowMs, timer?.atMs ?? pongsAtMs.shift()!);
    if (timer === undefined) window.onPong();
    else timer.callback();
  }
  return { share: sent.reduce((sum, bytes) => sum + bytes) / bytesPerMs / (endMs - settledMs), queueMsMax, sent };
}

test.each([[20, 40, 1], [20, 40, 16], [5, 150, 1], [200, 80, 4], [100, 20, 2]])(
  "at %d Mbit/s and %d ms, %d streams fill the path and less than double its round trip",
  (megabits, rttMs, streams) => {
    const { share, queueMsMax, sent } = simulate({ megabits, rttMs: () => rttMs }, streams);
    expect(share).toBeGreaterThan(0.9);
    expect(queueMsMax).toBeLessThan(rttMs);
    expect(Math.min(...sent) / Math.max(...sent)).toBeGreaterThan(0.9);
  },
);

test("a fast LAN is filled", () => {
  expect(simulate({ megabits: 1000, rttMs: () => 0.3 }, 1).share).toBeGreaterThan(0.99);
});

test.each([[1, 2], [40, 8]])("at a round trip of %d ms, a window has %d pieces", (rttMs, pieces) => {
  let nowMs = 0;
  const window = new SendWindow(() => {}, () => nowMs);
  window.onStream();
  nowMs += rttMs;
  window.onPong();
  expect(window.pieceBytes).toBe(FIRST_WINDOW_BYTES / pieces);
});

test("a slow line has a queue of a few smallest windows", () => {
  const { share, queueMsMax } = simulate({ megabits: 2, rttMs: () => 40 }, 4);
  expect(share).toBeGreaterThan(0.95);
  expect(queueMsMax).toBeLessThan(400);
});

test("a delay that others cause does not starve the streams", () => {
  expect(simulate({ megabits: 20, rttMs: (nowMs) => nowMs < 12_000 ? 40 : 200 }, 1).share).toBeGreaterThan(0.8);
});

test("a passing stall leaves no long queue behind", () => {
  const rttMs = (nowMs: number): number => nowMs > 1000 && nowMs < 2500 ? 500 : 40;
  expect(simulate({ megabits: 20, rttMs }, 1, 5000).queueMsMax).toBeLessThan(40);
});

test("jitter does not starve the streams", () => {
  let turn = 0;
  expect(simulate({ megabits: 20, rttMs: () => 40 + turn++ * 7 % 31 }, 1).share).toBeGreaterThan(0.5);
});

test("a window grows, ignores a pong that it has not asked for, and begins anew after a pause", () => {
  let nowMs = 0;
  let pings = 0;
  const window = new SendWindow(() => void pings++, () => nowMs);
  const roundBytes = (): number => {
    let bytes = 0;
    while (window.admit(8 * KIB, () => {})) bytes += 8 * KIB;
    for (nowMs += 40; pings > 0; pings--) window.onPong();
    return bytes;
  };
  window.onPong();
  expect(roundBytes()).toBe(FIRST_WINDOW_BYTES);
  expect(roundBytes()).toBeGreaterThan(FIRST_WINDOW_BYTES);
  nowMs += 60_000;
  expect(roundBytes()).toBe(FIRST_WINDOW_BYTES);
});
