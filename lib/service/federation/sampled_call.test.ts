import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { NO_ANSWER, SAMPLE_SHARE, sampledCall } from "./sampled_call.ts";

const THROWN = new CellError("INVALID_ARGUMENT", "no such coin");
const DOWN = new CellError("UNAVAILABLE", "the instance has crashed");

test.each([
  ["an answer that is no sample is believed", 1, 2, SAMPLE_SHARE, 1, []],
  ["a sample that agrees keeps the host", { a: [1n] }, { a: [1n] }, 0, { a: [1n] }, []],
  ["a sample that differs drops the host", 1, 2, 0, 2, ["passed over", "dropped"]],
  ["a value in place of the method's error drops the host", 1, THROWN, 0, THROWN, ["passed over", "dropped"]],
  ["a host's error is always checked, and drops nobody", THROWN, 2, 0.99, 2, ["passed over"]],
  ["the method's own error counts against no host", THROWN, THROWN, 0.99, THROWN, []],
  ["a sample that cannot run believes nothing, and drops nobody", 1, DOWN, 0, NO_ANSWER, ["passed over"]],
])("%s", async (_name, theirs, ours, lot, expected, expectedSteps) => {
  const give = (value: unknown) => () => value instanceof Error ? Promise.reject(value) : Promise.resolve(value);
  const steps: string[] = [];
  const answer = await sampledCall({
    callHost: give(theirs),
    callHere: give(ours),
    passOver: () => steps.push("passed over"),
    drop: () => Promise.resolve(void steps.push("dropped")),
    random: () => lot,
  }).catch((error: unknown) => error);
  expect({ answer, steps }).toEqual({ answer: expected, steps: expectedSteps });
});
