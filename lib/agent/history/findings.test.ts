import { expect, test } from "bun:test";
import { findingChanges } from "./findings.ts";

test("a finding opens once whatever its text, survives a restart, and closes with its length", () => {
  const { open, entries } = findingChanges(
    [],
    [{ code: "disk-full", text: "3 MiB" }, { code: "rolling-out", text: "" }],
    10,
    0,
  );
  expect(entries).toMatchObject([{ kind: "finding-opened", text: "disk-full: 3 MiB" }]);
  expect(findingChanges(open, [{ code: "disk-full", text: "2 MiB" }], 20, 0)).toEqual({ open, entries: [] });
  expect(findingChanges(open, [], 30, 25)).toEqual({ open, entries: [] });
  expect(findingChanges(open, [], 40, 0)).toMatchObject({
    open: [],
    entries: [{ kind: "finding-closed", lengthMs: 30 }],
  });
});
