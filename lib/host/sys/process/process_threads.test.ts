import { expect, test } from "bun:test";
import { getPriority } from "node:os";
import { holdsWithin } from "../../../base/mod.ts";
import { isWorking, setNice, treeCpuMs } from "./process_threads.ts";

test.skipIf(process.platform !== "linux")(
  "a process that waits for input is not working, and this one is",
  async () => {
    await using child = Bun.spawn(["cat"], { stdin: "pipe" });
    expect(await holdsWithin(Infinity, () => !isWorking(child.pid))).toBe(true);
    expect(isWorking(process.pid)).toBe(true);
  },
);

test("the nice value of a process is set, unless it has ended", async () => {
  await using child = Bun.spawn(["cat"], { stdin: "pipe" });
  expect([setNice(child.pid, 19), getPriority(child.pid)]).toEqual([true, 19]);
  child.kill();
  await child.exited;
  expect(setNice(child.pid, 19)).toBe(false);
});

test.skipIf(process.platform !== "linux")("the CPU time of a tree includes that of a running child", async () => {
  await using parent = Bun.spawn(["timeout", "60", "sh", "-c", "while :; do :; done"]);
  expect(await holdsWithin(Infinity, () => treeCpuMs(parent.pid) >= 50)).toBe(true);
});
