import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { currentProcessor, leaveProcessor, runnableThreads } from "./processor.ts";

const isLinux = process.platform === "linux";

function allowedProcessors(): string {
  return /^Cpus_allowed_list:\s*(.*)$/m.exec(readFileSync("/proc/thread-self/status", "utf8"))![1]!;
}

test.skipIf(!isLinux)("a thread that has left its processor may use the same ones as before", () => {
  const before = allowedProcessors();
  expect(leaveProcessor()).toBe(/[-,]/.test(before));
  expect(allowedProcessors()).toBe(before);
});

test.skipIf(!isLinux || Bun.which("taskset") === null)("a thread that is bound to one processor stays there", () => {
  const processor = currentProcessor();
  const code = `const sys = await import(${JSON.stringify(join(import.meta.dir, "processor.ts"))});
    console.log(JSON.stringify([sys.leaveProcessor(), sys.currentProcessor()]));`;
  const { stdout } = Bun.spawnSync(["taskset", "--cpu-list", String(processor), process.execPath, "-e", code]);
  expect(JSON.parse(stdout.toString())).toEqual([false, processor]);
});

test.skipIf(!isLinux)("the thread that asks is among the runnable ones", () => {
  expect(runnableThreads()).toBeGreaterThanOrEqual(1);
});
