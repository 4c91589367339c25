import { expect, test } from "bun:test";
import { exitReason } from "./exit_reason.ts";

test.each([
  [{ code: 1, signal: null }, "exited with code 1"],
  [{ code: 0, signal: null }, "exited with code 0"],
  [{ code: null, signal: "SIGSEGV" }, "killed by SIGSEGV"],
  [{ code: null, signal: null }, "ended with an unknown exit status"],
])("%o reads as %s", (status, text) => {
  expect(exitReason(status)).toBe(text);
});

test("a kill under a short lease names its likely cause", () => {
  expect(exitReason({ code: null, signal: "SIGKILL", hasShortLease: true })).toContain("raise failover_after");
  expect(exitReason({ code: null, signal: "SIGSEGV", hasShortLease: true })).toBe("killed by SIGSEGV");
});
