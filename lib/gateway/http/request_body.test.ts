import { expect, test } from "bun:test";
import { BODY_BYTES_MAX, RECEIVING_BYTES_MAX, RequestBodies } from "./request_body.ts";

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

test("long bodies share one bound, which short ones pass and finished ones give back", async () => {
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
