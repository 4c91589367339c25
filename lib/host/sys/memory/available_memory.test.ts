import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { KIB, MIB } from "../../../base/mod.ts";
import { eachInFolder } from "../../../base/testing/mod.ts";
import { machineMemory, memoryLimits, outOfMemoryKills, tightestOf } from "../mod.ts";

let folder: string;
eachInFolder((path) => void (folder = path));

/** What /proc and /sys say of a process in a control group, as files below the folder. */
function withFiles(files: { [path: string]: string }): string {
  const root = mkdtempSync(join(folder, "root-"));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  }
  return root;
}

test("the memory limit of a container is found in both versions of control groups, wherever it is set", () => {
  const second = withFiles({
    "proc/self/cgroup": "0::/system.slice/cell.service",
    "sys/fs/cgroup/system.slice/memory.max": String(512 * MIB),
    "sys/fs/cgroup/system.slice/memory.current": String(300 * MIB),
    "sys/fs/cgroup/system.slice/memory.stat": `anon 1\ninactive_file ${100 * MIB}\nfile 7`,
    "sys/fs/cgroup/system.slice/cell.service/memory.max": "max",
  });
  expect(memoryLimits(second)).toEqual([{
    bytes: 512 * MIB,
    availableBytes: 312 * MIB,
    swapBytes: 0,
    isLimited: true,
  }]);
  // The path is the host's, and the container sees its own group as the root.
  const first = withFiles({
    "proc/self/cgroup": "3:cpu,cpuacct:/\n2:memory:/docker/4711\n0::/",
    "sys/fs/cgroup/memory/memory.limit_in_bytes": String(64 * MIB),
    "sys/fs/cgroup/memory/memory.usage_in_bytes": String(60 * MIB),
    "sys/fs/cgroup/memory/memory.stat": `total_inactive_file ${10 * MIB}`,
  });
  expect(memoryLimits(first)).toEqual([{ bytes: 64 * MIB, availableBytes: 14 * MIB, swapBytes: 0, isLimited: true }]);
  const none = withFiles({
    "proc/self/cgroup": "2:memory:/",
    "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712",
  });
  expect([memoryLimits(none), memoryLimits(folder)]).toEqual([[], []]);
});

test("files that were read, and swap space, are headroom for processes; programs that run are not", () => {
  const meminfo = `MemAvailable: ${30 * KIB} kB\nSwapFree: ${200 * KIB} kB`;
  const second = withFiles({
    "proc/self/cgroup": "0::/",
    "proc/meminfo": meminfo,
    "sys/fs/cgroup/memory.max": String(256 * MIB),
    "sys/fs/cgroup/memory.current": String(250 * MIB),
    "sys/fs/cgroup/memory.stat": `inactive_file ${10 * MIB}\nactive_file ${190 * MIB}\nfile_mapped ${90 * MIB}`,
    "sys/fs/cgroup/memory.swap.max": String(64 * MIB),
    "sys/fs/cgroup/memory.swap.current": String(4 * MIB),
  });
  expect(memoryLimits(second)).toMatchObject([{ availableBytes: 116 * MIB, swapBytes: 60 * MIB }]);
  const first = withFiles({
    "proc/self/cgroup": "2:memory:/",
    "proc/meminfo": meminfo,
    "sys/fs/cgroup/memory/memory.limit_in_bytes": String(256 * MIB),
    "sys/fs/cgroup/memory/memory.usage_in_bytes": String(250 * MIB),
    "sys/fs/cgroup/memory/memory.memsw.limit_in_bytes": String(512 * MIB),
    "sys/fs/cgroup/memory/memory.memsw.usage_in_bytes": String(350 * MIB),
  });
  expect(memoryLimits(first)).toMatchObject([{ availableBytes: 6 * MIB, swapBytes: 156 * MIB }]);
  expect(machineMemory(first)).toMatchObject({ availableBytes: 30 * MIB, swapBytes: 200 * MIB });
  // As on macOS.
  const { bytes, availableBytes } = machineMemory(withFiles({}));
  expect(availableBytes).toBe(bytes);
});

test("processes that the kernel has ended are counted in both versions", () => {
  const second = withFiles({
    "proc/self/cgroup": "0::/cell.service",
    "sys/fs/cgroup/cell.service/memory.events": "low 0\noom 9\noom_kill 3\noom_group_kill 1",
  });
  const first = withFiles({
    "proc/self/cgroup": "2:memory:/",
    "sys/fs/cgroup/memory/memory.oom_control": "oom_kill_disable 0\nunder_oom 0\noom_kill 5",
  });
  expect([outOfMemoryKills(second), outOfMemoryKills(first)]).toEqual([3, 5]);
});

test("what has least left counts, the machine or a limit in it", () => {
  const machine = { bytes: 8192 * MIB, availableBytes: 400 * MIB, swapBytes: 0, isLimited: false };
  const limit = { bytes: 512 * MIB, availableBytes: 20 * MIB, swapBytes: 0, isLimited: true };
  expect(tightestOf(machine, [limit])).toBe(limit);
  expect(tightestOf(machine, [{ ...limit, availableBytes: 500 * MIB }])).toBe(machine);
  expect(tightestOf(machine, [{ ...limit, swapBytes: 500 * MIB }])).toBe(machine);
});
