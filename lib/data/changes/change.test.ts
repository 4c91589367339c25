import { expect, test } from "bun:test";
import { type Change, decodeChanges, encodeChanges } from "./change.ts";

test.each([[-1250, 0], [1.8e18, Number.MAX_SAFE_INTEGER]])(
  "a file with the time %d arrives",
  (modifiedMs, nearestMs) => {
    const file: Change = { kind: "file", path: "a", size: 0, mode: 0o600, blockBytes: 4096, modifiedMs };
    expect(decodeChanges(encodeChanges([file]))).toEqual([{ ...file, modifiedMs: nearestMs }]);
  },
);
