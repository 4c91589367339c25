import { afterEach, expect, jest, test } from "bun:test";
import { MINUTE } from "../../../base/mod.ts";
import { unlessLost } from "./unless_lost.ts";

const ATTIC = { name: "attic", isLive: true };
const AWAY = { name: "vps", isLive: false };

afterEach(() => jest.useRealTimers());

test("a value that arrives is returned, also while a node is away", async () => {
  expect(await unlessLost("reading", Promise.resolve(7), [ATTIC, AWAY])).toBe(7);
});

test("a value is lost if every node is there and none has it", async () => {
  expect(await unlessLost("reading", Promise.reject(new Error("no copy")), [ATTIC])).toBeUndefined();
});

test("a value is not lost while a node is away", async () => {
  await expect(unlessLost("reading", Promise.reject(new Error("no copy")), [ATTIC, AWAY]))
    .rejects.toThrow("reading: no copy. Try again with vps back");
});

test("a value is not lost because it is late", async () => {
  jest.useFakeTimers();
  const reading = unlessLost("reading", new Promise(() => {}), [ATTIC]);
  jest.advanceTimersByTime(MINUTE);
  await expect(reading).rejects.toThrow("the other nodes took over 5 s");
});
