import { expect, test } from "bun:test";
import { backoffMs } from "./backoff.ts";

test("the wait doubles up to its bound, and stays there after any number of failures", () => {
  expect([1, 2, 3, 4, 5000].map((failures) => backoffMs(failures, 100, 500))).toEqual([100, 200, 400, 500, 500]);
});
