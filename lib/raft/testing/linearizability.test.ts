import { describe, expect, test } from "bun:test";
import { Random } from "../../base/sim/mod.ts";
import { isLinearizable, type Operation, REGISTER, type RegisterInput } from "./linearizability.ts";

type Step = Operation<RegisterInput, number | "none" | "done">;

const write = (value: number, calledAtMs: number, returnedAtMs: number): Step => {
  return { input: { write: value }, output: returnedAtMs === Infinity ? undefined : "done", calledAtMs, returnedAtMs };
};
const read = (value: number | "none", calledAtMs: number, returnedAtMs: number): Step => {
  return { input: "read", output: value, calledAtMs, returnedAtMs };
};

describe("histories that are linearizable", () => {
  test.each<[string, Step[]]>([
    ["nothing", []],
    ["one after another", [read("none", 0, 1), write(1, 2, 3), read(1, 4, 5)]],
    ["a read during a write sees the old value", [write(1, 0, 1), write(2, 2, 9), read(1, 3, 4)]],
    ["a read during a write sees the new value", [write(1, 0, 1), write(2, 2, 9), read(2, 3, 4), read(2, 5, 6)]],
    ["two writes at once may be in any order", [write(1, 0, 9), write(2, 0, 9), read(2, 10, 11), read(2, 12, 13)]],
    ["a write without an answer is done late", [write(1, 0, Infinity), read("none", 1, 2), read(1, 50, 51)]],
    ["a write without an answer is never done", [write(1, 0, 1), write(2, 2, Infinity), read(1, 50, 51)]],
  ])("%s", (_, history) => {
    expect(isLinearizable(REGISTER, history)).toBe(true);
  });
});

describe("histories that are not", () => {
  test.each<[string, Step[]]>([
    ["a lost write", [write(1, 0, 1), read("none", 2, 3)]],
    ["a stale read", [write(1, 0, 1), write(2, 2, 3), read(1, 4, 5)]],
    ["a value that nobody has written", [write(1, 0, 1), read(7, 2, 3)]],
    ["a value that was there and is gone", [write(1, 0, 1), write(2, 2, 20), read(2, 3, 4), read(1, 5, 6)]],
    ["two readers that see two orders", [
      write(1, 0, 9),
      write(2, 0, 9),
      read(1, 10, 11),
      read(2, 12, 13),
    ]],
    ["a write without an answer that comes and goes", [
      write(1, 0, 1),
      write(2, 2, Infinity),
      read(2, 3, 4),
      read(1, 5, 6),
    ]],
  ])("%s", (_, history) => {
    expect(isLinearizable(REGISTER, history)).toBe(false);
  });
});

test("any history of a real register passes, and not after one of its reads was changed", () => {
  const chance = new Random(1);
  for (let round = 0; round < 50; round++) {
    const history = realHistory(chance, 60);
    expect(isLinearizable(REGISTER, history)).toBe(true);
    const at = history.findIndex(({ input }) => input === "read");
    expect(isLinearizable(REGISTER, history.with(at, { ...history[at]!, output: -1 }))).toBe(false);
  }
});

/** Operations of many clients at once: each happens at a moment between its call and its return. */
function realHistory(chance: Random, length: number): Step[] {
  let value: number | "none" = "none";
  return Array.from({ length }, (_, moment): Step => {
    const calledAtMs = moment - chance.next() * 5;
    const returnedAtMs = moment + chance.next() * 5;
    if (moment === 0 || chance.withProbability(0.5)) return read(value, calledAtMs, returnedAtMs);
    value = moment;
    return write(moment, calledAtMs, returnedAtMs);
  });
}
