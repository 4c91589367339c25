import { expect, test } from "bun:test";
import { SerialQueue } from "./serial_queue.ts";

test("changes come one after the other, whatever became of those before", async () => {
  const queue = new SerialQueue();
  const order: string[] = [];
  const first = Promise.withResolvers<void>();
  const all = Promise.allSettled([
    queue.run(async () => {
      await first.promise;
      order.push("first");
      throw new Error("failed");
    }),
    queue.run(() => Promise.resolve(order.push("second"))),
  ]);
  await Promise.resolve();
  expect(order).toEqual([]);
  first.resolve();
  expect((await all).map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
  expect(order).toEqual(["first", "second"]);
});

test("once closed, what waits does not begin, and the last change comes after what is under way", async () => {
  const queue = new SerialQueue();
  const order: string[] = [];
  const signal = queue.closing;
  const begun = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  const running = queue.run(async () => {
    begun.resolve();
    await ended.promise;
    order.push("running");
  });
  const waiting = queue.run(() => Promise.resolve(order.push("waiting")));
  waiting.catch(() => {});
  await begun.promise;
  const closed = queue.close(new Error("going down"), () => Promise.resolve(void order.push("last")));
  expect(signal.aborted).toBe(true);
  ended.resolve();
  await Promise.all([running, closed]);
  await expect(waiting).rejects.toThrow("going down");
  expect(order).toEqual(["running", "last"]);
});

test("what was closed can be opened again, what has ended cannot", async () => {
  const queue = new SerialQueue();
  await queue.close(new Error("a moment"), () => Promise.resolve());
  expect(queue.reopen()).toBe(true);
  expect(await queue.run(() => Promise.resolve(7))).toBe(7);
  await queue.end(new Error("for good"), () => Promise.resolve());
  expect(queue.reopen()).toBe(false);
  await expect(queue.run(() => Promise.resolve())).rejects.toThrow("for good");
});
