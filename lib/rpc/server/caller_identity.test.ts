import { expect, test } from "bun:test";
import { localCallerOf } from "./caller_identity.ts";

/** The name that a handler is told of a process with this origin. */
function nameOf(isSandboxed: boolean, service: string | undefined, claimed: string | undefined): string | undefined {
  const origin = { pid: 7, isSandboxed, service: () => service };
  return localCallerOf({ kind: "process", uid: 0, pid: 0 }, origin, claimed).service;
}

test("a process outside of a sandbox is the service that it names, else the one that has started it", () => {
  expect(nameOf(false, "cell", "shop")).toBe("shop");
  expect(nameOf(false, "shop", undefined)).toBe("shop");
  expect(nameOf(false, "cell", undefined)).toBeUndefined();
});

test("a sandboxed process is its own service whatever it says, and never a command", () => {
  for (const claimed of ["consensus", "nucleus", "cell", undefined]) {
    expect(nameOf(true, "shop", claimed)).toBe("shop");
    expect(nameOf(true, undefined, claimed)).toBe("?");
  }
});
