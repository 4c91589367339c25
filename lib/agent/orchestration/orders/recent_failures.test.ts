import { expect, test } from "bun:test";
import { RECENT_FAILURES_MAX, RecentFailures } from "./recent_failures.ts";

test("a record gets the first line of a failure, and the whole text is found until many others have come", () => {
  const texts = new RecentFailures();
  const text = "hello@1 failed to start\nThe last lines of hello@1:\n  wrong password Hunter2";
  expect(texts.add("hello", text)).toBe("hello@1 failed to start");
  expect([texts.find("hello", "hello@1 fai"), texts.find("hell", "")]).toEqual([text, undefined]);
  for (let index = 0; index < RECENT_FAILURES_MAX; index++) texts.add("other", `other@${index} failed`);
  expect(texts.find("hello", "")).toBeUndefined();
});
