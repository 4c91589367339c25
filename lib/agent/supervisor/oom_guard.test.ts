import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../base/mod.ts";
import { eachInFolder, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { OomGuard } from "./oom_guard.ts";

const clock = eachOnSteadyClock();
let root: string;
eachInFolder((path) => void (root = path));

test("a worker that somebody killed is not taken for one that the kernel ended for want of memory", () => {
  const group = join(root, "sys/fs/cgroup/a");
  for (const folder of [group, join(root, "proc/self")]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(root, "proc/self/cgroup"), "0::/a\n");
  const setKills = (count: number) => writeFileSync(join(group, "memory.events"), `oom_kill ${count}\n`);
  const pass = (times: number) => {
    for (; times > 0; times--) {
      clock.nowMs += 6 * SECOND;
      watch.poll();
    }
  };
  const killed = { code: null, signal: "SIGKILL" };
  setKills(3);
  const watch = new OomGuard(root);
  expect(watch.hasEnded(killed)).toBe(false);
  setKills(5);
  expect([killed, { code: 1, signal: null }, killed, killed].map((status) => watch.hasEnded(status))).toEqual([
    true,
    false,
    true,
    false,
  ]);
  // A process of somebody else.
  setKills(6);
  pass(2);
  expect(watch.hasEnded(killed)).toBe(false);
  // The end of a worker is told a moment after a poll.
  setKills(7);
  pass(1);
  expect(watch.hasEnded(killed)).toBe(true);
  // The kernel also counts a kill at the worker's own limit, for which the machine is not to blame.
  setKills(8);
  expect(watch.hasEnded({ ...killed, isOutOfMemory: false })).toBe(false);
  expect(watch.hasEnded(killed)).toBe(false);
  expect(watch.hasEnded({ ...killed, isOutOfMemory: true })).toBe(true);
});
