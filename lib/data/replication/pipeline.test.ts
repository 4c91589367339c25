import { expect, test } from "bun:test";
import { MIB, Notifier, SECOND } from "../../base/mod.ts";
import { Timeline } from "../../base/sim/mod.ts";
import { BATCHES_MAX, PIECE_BYTES, Pipeline, WINDOW_BYTES_MAX } from "./pipeline.ts";

const PIECE = { session: "", changes: new Uint8Array(PIECE_BYTES), counter: 1, checksum: "", isInSync: true };
const LAST = { ...PIECE, changes: new Uint8Array(1), checksum: "0" };
const BYTES = 32 * MIB;

const settled = (): Promise<unknown> => new Promise<void>((resolve) => setImmediate(resolve));

/** Sends pieces over a simulated line with a round trip of 30 ms. */
async function copy(
  megabits: number,
): Promise<{ share: number; queueMs: number; peakBytes: number }> {
  const timeline = new Timeline();
  const bytesPerMs = megabits * 1e6 / 8 / SECOND;
  let freeAtMs = 0;
  let queueMs = 0;
  let bytes = 0;
  let peakBytes = 0;
  const send = (): Promise<void> => {
    queueMs = Math.max(queueMs, freeAtMs - timeline.now);
    peakBytes = Math.max(peakBytes, bytes += PIECE_BYTES);
    freeAtMs = Math.max(freeAtMs, timeline.now) + PIECE_BYTES / bytesPerMs;
    return new Promise((resolve) => timeline.after(freeAtMs + 30 - timeline.now, resolve));
  };
  const pipeline = new Pipeline({ send }, { steadyMs: () => timeline.now }, new Notifier());
  const sendAll = async (): Promise<void> => {
    while (pipeline.sent < BYTES / PIECE_BYTES) {
      await pipeline.room();
      pipeline.send(PIECE, () => bytes -= PIECE_BYTES);
    }
  };
  void sendAll();
  for (await settled(); !pipeline.isEmpty; await settled()) timeline.step();
  return { share: BYTES / bytesPerMs / timeline.now, queueMs, peakBytes };
}

test.each([2, 20, 100])("pieces fill a line of %d Mbit/s, and keep its queue short", async (megabits) => {
  const { share, queueMs } = await copy(megabits);
  expect(share).toBeGreaterThan(0.95);
  expect(queueMs).toBeLessThan(SECOND / 2);
});

test("the window is bounded", async () => {
  expect((await copy(10_000)).peakBytes).toBe(WINDOW_BYTES_MAX);
});

test("batches are durable in order, and none after a failed one", async () => {
  const answers = Array.from({ length: BATCHES_MAX }, () => Promise.withResolvers<void>());
  const peer = { send: (_: unknown, { number } = { number: 0 }) => answers[number]!.promise };
  const pipeline = new Pipeline(peer, { steadyMs: () => 0 }, new Notifier());
  const durable = [] as number[];
  for (const batch of answers.keys()) {
    await pipeline.room();
    pipeline.send(LAST, () => {});
    pipeline.endBatch(() => durable.push(batch));
  }
  answers[2]!.resolve();
  answers[1]!.reject(new Error("lost"));
  expect(await Promise.race([pipeline.room().then(() => "room", String), settled()])).toBeUndefined();
  answers[0]!.resolve();
  await expect(pipeline.drain()).rejects.toThrow("lost");
  expect(durable).toEqual([0]);
});
