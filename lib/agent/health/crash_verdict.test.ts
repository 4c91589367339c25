import { expect, test } from "bun:test";
import { crashVerdict } from "./crash_verdict.ts";

test.each<[string, (number | null)[], number | null, string]>([
  ["no crash", [], 0, "over"],
  ["one quick crash", [1000], 500, "undecided"],
  ["two quick crashes, while the next process is up", [1000, 1000], 500, "repeating"],
  ["two quick crashes, between two processes", [1000, 1000], null, "repeating"],
  ["a process that has clearly outlived them", [1000, 1000], 5000, "over"],
  ["failed starts that have ended", [null, null], 0, "over"],
  ["a long run between two crashes", [1000, 60_000], 0, "over"],
  ["slow crashes, after a minute", [50_000, 50_000], 60_000, "over"],
])("the verdict after %s", (_, uptimesMs, upMs, verdict) => {
  expect<string>(crashVerdict(uptimesMs.map((upMs) => ({ agoMs: 100, upMs })), upMs)).toBe(verdict);
});

test("the crashes of an earlier run do not count against a new start", () => {
  const crash = { agoMs: 600_000, upMs: 1000 };
  expect(crashVerdict([crash, crash], 0)).toBe("over");
});
