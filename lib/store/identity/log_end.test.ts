import { expect, test } from "bun:test";
import { isLonger } from "./log_end.ts";

test("a later term beats a longer log, and the log of a successor beats both", () => {
  const long = { index: 90, term: 2 };
  const late = { index: 50, term: 3 };
  const successor = { index: 2 ** 40, term: 1 };
  expect([isLonger(late, long), isLonger(long, late), isLonger(successor, late)]).toEqual([true, false, true]);
});
