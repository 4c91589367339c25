import { expect, test } from "bun:test";
import { getPriority } from "node:os";
import { holdsWithin } from "../../../base/mod.ts";
import { isWorking, setNice } from "./process_threads.ts";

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
