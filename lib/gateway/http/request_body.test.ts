import { expect, test } from "bun:test";
import { inLongRun } from "../../base/testing/mod.ts";
import { withStallTimeout } from "./stall_timeout.ts";
import { BODY_BYTES_MAX, linesOf, RECEIVING_BYTES_MAX, RequestBodies } from "./request_body.ts";

const LONGEST = Buffer.alloc(BODY_BYTES_MAX, " ");

/** A request whose body stalls after these bytes. `arrived` resolves when they have been taken. */
function stalling(bytes: Uint8Array): { request: Request; arrived: Promise<unknown>; end(): void } {
  const { promise: arrived, resolve } = Promise.withResolvers<ReadableStreamDefaultController>();
  const body = new ReadableStream({ start: (controller) => controller.enqueue(bytes), pull: resolve }, {
    highWaterMark: 0,
  });
  const request = new Request("http://localhost/", { method: "POST", body });
  return { request, arrived, end: () => void arrived.then((controller) => controller.close()) };
}

inLongRun("long bodies share one bound, which short ones pass and finished ones give back", async () => {
  const bodies = new RequestBodies();
  const slow = Array.from({ length: RECEIVING_BYTES_MAX / BODY_BYTES_MAX }, () => stalling(LONGEST));
  const texts = slow.map(({ request }) => bodies.text(request));
  await Promise.all(slow.map(({ arrived }) => arrived));
  const read = (length: number) =>
    bodies.text(new Request("http://localhost/", { method: "POST", body: "1".repeat(length) }));
  await expect(read(100_000)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  expect(await read(2)).toBe("11");
  for (const { end } of slow) end();
  await Promise.all(texts);
  expect(await read(100_000)).toHaveLength(100_000);
});

test("a long line that stalls gets 408", async () => {
  const lines = new RequestBodies(1).lines(stalling(LONGEST.subarray(0, 100_000)).request);
  await expect(lines.next()).rejects.toMatchObject({ status: 408 });
});

function gzipped(bytes: Uint8Array<ArrayBuffer>): Request {
  return new Request("http://localhost/", { method: "POST", body: bytes, headers: { "content-encoding": "gzip" } });
}

inLongRun("an unpacked body counts until its call is over", async () => {
  const bodies = new RequestBodies();
  const packed = Bun.gzipSync(LONGEST);
  const running = Array.from({ length: RECEIVING_BYTES_MAX / BODY_BYTES_MAX }, () => gzipped(packed));
  for (const request of running) await bodies.text(request);
  await expect(bodies.text(gzipped(packed))).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  bodies.release(running[0]!);
  expect(await bodies.text(gzipped(packed))).toHaveLength(BODY_BYTES_MAX);
});

test("other work goes on between the lines of a long body", async () => {
  const blank = Buffer.alloc(BODY_BYTES_MAX, "\n");
  for (const lines of [new RequestBodies().lines(gzipped(Bun.gzipSync(blank))), linesOf(blank.toString())]) {
    await lines.next();
    let count = 0;
    let hadTurn = false;
    setImmediate(() => hadTurn = true);
    for await (const _ of lines) if (hadTurn || ++count === 10_000) break;
    expect(count).toBeLessThan(10_000);
  }
});

test("a method that stops reading its body is found out", async () => {
  const { promise: heldUp, resolve } = Promise.withResolvers<unknown>();
  await withStallTimeout(["1", "2"], resolve, 10).next();
  expect(await heldUp).toMatchObject({ code: "DEADLINE_EXCEEDED" });
});

test("a body that is nested too deeply is refused before its end, also as a line and unpacked", async () => {
  const deep = Buffer.alloc(100_000, "[");
  const bodies = new RequestBodies();
  await expect(bodies.text(stalling(deep).request)).rejects.toThrow("nested deeper");
  await expect(bodies.lines(stalling(deep).request).next()).rejects.toThrow("nested deeper");
  await expect(bodies.text(gzipped(Bun.gzipSync(Buffer.alloc(2 * BODY_BYTES_MAX, "["))))).rejects.toThrow(
    "nested deeper",
  );
});
