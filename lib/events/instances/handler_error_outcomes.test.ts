import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { resultOf } from "./instance_connection.ts";

const unstarted = { data: { started: false } };

test.each(
  [
    ["a retryable error", "failed", new CellError("UNKNOWN", "", { retryable: true }), false],
    ["a timeout", "failed", new CellError("DEADLINE_EXCEEDED", ""), false],
    ["a timeout before the start", "refused", new CellError("DEADLINE_EXCEEDED", "", unstarted), false],
    ["an error that is not retryable", "rejected", new CellError("NOT_FOUND", ""), true],
    [
      "INVALID_ARGUMENT, even if retryable",
      "rejected",
      new CellError("INVALID_ARGUMENT", "", { retryable: true }),
      false,
    ],
    ["a lost connection", "crashed", new CellError("UNAVAILABLE", ""), true],
    ["a draining instance's refusal", "returned", new CellError("UNAVAILABLE", "", unstarted), true],
    ["a shed call", "refused", new CellError("RESOURCE_EXHAUSTED", "", { ...unstarted, retryable: true }), false],
  ] as const,
)("%s counts as %s", (_, result, error, isEnding) => {
  expect(resultOf(error, isEnding)).toBe(result);
});
