import { expect, spyOn, test } from "bun:test";
import { readFileSync } from "node:fs";
import { release } from "node:os";
import { join } from "node:path";
import { lacksTools } from "../../../base/testing/mod.ts";
import { systemError } from "../ffi/errno.ts";
import { currentProcessor, leaveProcessor, runnableThreads } from "./cpu_scheduling.ts";
import * as systemCalls from "../ffi/system_call.ts";

const isLinux = process.platform === "linux";
/** A container usually has a seccomp filter, and then no thread moves. */
const canMove = isLinux && /[-,]/.test(allowedProcessors()) &&
  !/^Seccomp:\s2$/m.test(readFileSync("/proc/thread-self/status", "utf8"));

function allowedProcessors(): string {
  return /^Cpus_allowed_list:\s*(.*)$/m.exec(readFileSync("/proc/thread-self/status", "utf8"))![1]!;
}

test.skipIf(!isLinux)("a thread that has left its processor may use the same ones as before", () => {
  const before = allowedProcessors();
  expect(leaveProcessor()).toBe(canMove);
  expect(allowedProcessors()).toBe(before);
});

test.skipIf(!isLinux || lacksTools("taskset"))("a thread that is bound to one processor stays there", () => {
  const processor = currentProcessor();
  const code = `const sys = await import(${JSON.stringify(join(import.meta.dir, "cpu_scheduling.ts"))});
    console.log(JSON.stringify([sys.leaveProcessor(), sys.currentProcessor()]));`;
  const { stdout } = Bun.spawnSync(["taskset", "--cpu-list", String(processor), process.execPath, "-e", code]);
  expect(JSON.parse(stdout.toString())).toEqual([false, processor]);
});

test.skipIf(!isLinux)("the thread that asks is among the runnable ones", () => {
  expect(runnableThreads()).toBeGreaterThanOrEqual(1);
});

test.skipIf(!canMove).each([1, 2])(
  "a thread keeps its processors when the kernel refuses mask %d of a move",
  (refused) => {
    const before = allowedProcessors();
    const { systemCall } = systemCalls;
    let masks = 0;
    using _ = spyOn(systemCalls, "systemCall").mockImplementation((attempted, name, ...args) => {
      if (name === "sched_setaffinity" && ++masks === refused) throw systemError(attempted, "EINVAL");
      return systemCall(attempted, name, ...args);
    });
    expect(leaveProcessor()).toBe(refused > 1);
    expect(allowedProcessors()).toBe(before);
  },
);

/** The output of `leaveProcessor` in a process that has run `preparation`. */
function leaveAfter(preparation: string): string {
  const code = `const sys = await import("../mod.ts");
    const { libc } = await import("../ffi/libc.ts");
    const { systemCall } = await import("../ffi/system_call.ts");
    const PR_SET_NO_NEW_PRIVS = 38;
    systemCall("giving up privileges", "prctl", PR_SET_NO_NEW_PRIVS, 1);
    ${preparation};
    console.log(sys.leaveProcessor());`;
  const { stdout, signalCode } = Bun.spawnSync([process.execPath, "-e", code], { cwd: import.meta.dir });
  return String(signalCode ?? stdout).trim();
}

const IN_SANDBOX = "sys.restrictBySeccomp(); sys.markAsSandboxed(1n)";
/** Classic BPF: load the call's number; if it is that of sched_setaffinity, kill the process; allow. */
const UNDER_KILLING_FILTER = `const filter = Uint32Array.of(
    0x20, 0, 0x01000015, ${process.arch === "arm64" ? 122 : 203}, 0x06, 0x80000000, 0x06, 0x7fff0000);
  const program = BigUint64Array.of(4n, libc().addressOf(new Uint8Array(filter.buffer)));
  systemCall("applying a filter", "prctl", 22, 2, program)`;

test.skipIf(!isLinux)("a thread stays, and lives, under a seccomp filter that is not Cell's", () => {
  expect(leaveAfter(UNDER_KILLING_FILTER)).toBe("false");
  expect(leaveAfter(`${UNDER_KILLING_FILTER}; ${IN_SANDBOX}`)).toBe("false");
});

test.skipIf(!canMove)("a thread gets short time slices where the kernel has them, and keeps its priority", () => {
  const output = leaveAfter(`os.setPriority(19); sys.requestShortSlices();
    console.log(os.getPriority(), sys.textIfReadable("/proc/thread-self/sched"))`);
  expect(output).toStartWith("19 ");
  const hasSlices = output.includes("se.slice") && release().localeCompare("6.12", "en", { numeric: true }) >= 0;
  if (hasSlices) expect(output).toMatch(/^se\.slice\s*:\s*100000$/m);
});

test.skipIf(!canMove)("a thread moves under the filter of Cell's sandbox", () => {
  expect(leaveAfter(IN_SANDBOX)).toBe("true");
});
