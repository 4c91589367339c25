import { expect, spyOn, test } from "bun:test";
import { closeSync, fstatSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NewPidRange } from "../process/new_pid_range.ts";
import { pidsFrom } from "./list_new_processes.ts";
import { ProcessFiles } from "./process_files.ts";

const linuxTest = test.skipIf(process.platform !== "linux");

test.each([
  ["rise", [500, 600, 700, 800, 900, 950], [0, 0, 0, 500, 0, 700]],
  ["wrap around", [400, 500, 32_000, 600, 700, 800, 900, 950], [0, 0, 0, 0, 0, 0, 0, 700]],
  ["are unknown", [NaN, NaN, NaN, NaN], [0, 0, 0, 0]],
])("a search every half second covers the pids of the last second when they %s", (_, lastPids, expected) => {
  const range = new NewPidRange();
  expect(lastPids.map((lastPid, index) => range.firstPid(lastPid, 500 * index))).toEqual(expected);
});

linuxTest("a listing begins exactly at its first pid", () => {
  expect(pidsFrom(process.pid)![0]).toBe(process.pid);
  expect(pidsFrom(process.pid + 1)).not.toContain(process.pid);
});

linuxTest("a child that begins between two full listings is found", async () => {
  using stack = new DisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "cell-pids-")), (path) => rmSync(path, { recursive: true }));
  const fd = stack.adopt(openSync(join(folder, "file"), "w"), closeSync);
  const { ino } = fstatSync(fd);
  const now = stack.use(spyOn(performance, "now").mockReturnValue(0));
  const files = stack.use(new ProcessFiles(() => [process.pid]));
  for (const nowMs of [0, 1000, 1001]) {
    await using child = Bun.spawn(["cat"], { stdin: "pipe", stdout: fd });
    now.mockReturnValue(nowMs);
    expect(files.descriptors((inode) => inode === ino).length, `pid ${child.pid}`).toBeGreaterThan(1);
  }
});
