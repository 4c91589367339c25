import { expect, test } from "bun:test";
import { plainStoreAnswer, stagedStoreArguments } from "./stage_keys.ts";

test("every key of a transaction gets the prefix, and an open range ends with the stage", () => {
  const request = {
    if: [{ key: "a", value: "b" }],
    then: [{ op: "delete", from: "c" }],
    else: [{ op: "range", to: "d" }],
  };
  expect(stagedStoreArguments("txn", [request], "x")).toEqual([{
    if: [{ key: "cell-stage/x/a", value: "b" }],
    then: [{ op: "delete", from: "cell-stage/x/c", to: "cell-stage/x0" }],
    else: [{ op: "range", from: "cell-stage/x/", to: "cell-stage/x/d" }],
  }]);
});

test("an answer loses the prefix in its keys, and not in its values", () => {
  const item = { key: "cell-stage/x/a", value: "cell-stage/x/a" };
  expect(plainStoreAnswer({ results: [{ items: [item] }] }, "x")).toEqual({
    results: [{ items: [{ ...item, key: "a" }] }],
  });
});
