import { expect, test } from "bun:test";
import { HEARTBEAT_PAGE_BYTES, HeartbeatPage } from "./shared_memory_heartbeat.ts";

const BEAT = { load: { memoryBytes: 7e6, cpuShare: 0.001, eventLoopLagMs: 2 }, writtenAtMs: 1e12 };

test("a reader takes each heartbeat once, and none from before its time", () => {
  const buffer = new ArrayBuffer(HEARTBEAT_PAGE_BYTES);
  const writer = new HeartbeatPage(buffer);
  writer.write(BEAT);
  const reader = new HeartbeatPage(buffer);
  expect(reader.take()).toBeUndefined();
  writer.write(BEAT);
  expect(reader.take()).toEqual(BEAT);
  expect(reader.take()).toBeUndefined();
});

test.each([NaN, -1, Infinity, 1e300])(
  "a page full of %p is no endless sign of life, and gives no such figure",
  (junk) => {
    const buffer = new ArrayBuffer(HEARTBEAT_PAGE_BYTES);
    new HeartbeatPage(buffer).write(BEAT);
    const reader = new HeartbeatPage(buffer);
    new Float64Array(buffer).fill(junk);
    expect(reader.take()).toEqual({ load: { memoryBytes: 0, cpuShare: 0, eventLoopLagMs: 0 }, writtenAtMs: 0 });
    expect(reader.take()).toBeUndefined();
  },
);
