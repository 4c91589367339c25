import { expect, test } from "bun:test";
import { lineDifference } from "./unified_diff.ts";

const text = (letters: string) => `${[...letters].join("\n")}\n`;

test("changes that lie apart are hunks of their own", () => {
  expect(lineDifference("f", text("abcdefghij"), text("aXcdefghj")).join("|")).toBe(
    "--- f|+++ f|@@ -1,4 +1,4 @@| a|-b|+X| c| d|@@ -7,4 +7,3 @@| g| h|-i| j",
  );
});

test("a new file is all additions", () => {
  expect(lineDifference("f", undefined, "a\n")).toEqual(["--- /dev/null", "+++ f", "@@ -0,0 +1,1 @@", "+a"]);
});
