import { expect, test } from "bun:test";
import { LineQuota } from "./line_quota.ts";

test("lines beyond the quota are left out, and the first line of the next window counts them", () => {
  const quota = new LineQuota(2, 100);
  const taken = [10, 11, 12, 109, 110, 111, 112].map((nowMs) => quota.take(nowMs));
  expect(taken).toEqual([0, 0, undefined, undefined, 2, 0, undefined]);
});
