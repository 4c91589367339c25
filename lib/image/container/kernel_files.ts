/**
 * /sys and the control group of a container. Runtimes size their heaps and pools by the files of the control group, and
 * else by the whole machine. Where the agent enforces a limit itself, the kernel's files lack it, so plain files cover them.
 */
import { existsSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../base/mod.ts";
import type { ResourceLimits } from "../../host/sandbox/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { mountKernelFiles } from "../../host/sys/namespaces/mod.ts";

const GROUPS = "/sys/fs/cgroup";
/** Runtimes count the processors here. */
export const PROCESSORS_FOLDER = "/sys/devices/system/cpu";
/** The controllers of version 1 that runtimes read. */
const CONTROLLERS: readonly string[] = ["memory", "cpu", "cpuacct", "cpuset", "pids"];
const CPU_PERIOD_US = 100_000;
/** Docker hides these, because they tell of the machine's keys, its kernel's memory and its other programs. */
const HIDDEN_FILES: readonly string[] = ["kcore", "keys", "timer_list", "sched_debug"].map((name) => `/proc/${name}`);
const HIDDEN_FOLDERS: readonly string[] = ["/sys/firmware", "/sys/devices/virtual/powercap"];

/** The texts of a control group's files, by name. */
type Files = Record<string, string>;

/** Makes the mounts in the worker's sandbox, and returns bubblewrap's options that show them in a container. */
export function kernelFileOptions(limits: ResourceLimits): string[] {
  const scratch = mkdtempSync("/dev/shm/");
  return [
    ...HIDDEN_FILES.filter(existsSync).flatMap((path) => ["--dev-bind", "/dev/null", path]),
    ...sysOptions(scratch),
    "--unshare-cgroup-try",
    ...groupOptions(scratch, limits),
  ];
}

function sysOptions(scratch: string): string[] {
  const own = newFolder(scratch);
  // The kernel refuses a new sysfs if the machine's has hidden parts, as it has within another container.
  if (!succeeds(() => mountKernelFiles("sysfs", own))) {
    return [
      "--tmpfs",
      "/sys",
      "--ro-bind-try",
      PROCESSORS_FOLDER,
      PROCESSORS_FOLDER,
      "--dir",
      GROUPS,
      "--remount-ro",
      "/sys",
    ];
  }
  const empty = newFolder(scratch);
  return ["--ro-bind", own, "/sys", ...HIDDEN_FOLDERS.filter(existsSync).flatMap((path) => ["--ro-bind", empty, path])];
}

function groupOptions(scratch: string, limits: ResourceLimits): string[] {
  const hierarchies = (textIfReadable("/proc/self/cgroup") ?? "").split("\n").map((line) => line.split(":")[1] ?? "");
  const ofVersion1 = hierarchies.flatMap((all) =>
    all.split(",").filter((name) => CONTROLLERS.includes(name)).flatMap((name) =>
      hierarchyOptions(scratch, join(GROUPS, name), all, limitFilesV1(name, limits))
    )
  );
  if (ofVersion1.length === 0) return hierarchyOptions(scratch, GROUPS, undefined, limitFilesV2(limits));
  return ["--tmpfs", GROUPS, ...ofVersion1, "--remount-ro", GROUPS];
}

/** Shows one hierarchy at `place`. `controllers` is undefined for version 2. */
function hierarchyOptions(scratch: string, place: string, controllers: string | undefined, limits: Files[]): string[] {
  const real = newFolder(scratch);
  succeeds(() => mountKernelFiles(controllers === undefined ? "cgroup2" : "cgroup", real, controllers));
  const plain = newFolder(scratch);
  for (const [name, text] of limits.flatMap(Object.entries)) writeFileSync(join(plain, name), `${text}\n`);
  const unshown = limits.filter((files) => !isShown(real, files)).flatMap(Object.keys);
  const covered = unshown.filter((name) => existsSync(join(real, name)));
  // .NET and newer JVMs demand the real file system, so the whole folder is covered only if it lacks the files.
  const covers = unshown.length > 0 && covered.length === 0 ? [""] : covered;
  return ["--ro-bind", real, place, ...covers.flatMap((name) => ["--ro-bind", join(plain, name), join(place, name)])];
}

/** Whether the kernel enforces a limit. The first of `files` has the limit, which the kernel rounds to pages. */
function isShown(group: string, files: Files): boolean {
  const [name = "", text = ""] = Object.entries(files)[0]!;
  return Math.abs(parseInt(textIfReadable(join(group, name)) ?? "") / parseInt(text) - 1) < 0.01;
}

/** The use of memory is 0, because the real figures would count all services of the agent's group against this limit. */
function limitFilesV2({ memoryBytes, cpuShare }: ResourceLimits): Files[] {
  return [
    ...memoryBytes ? [{ "memory.max": `${memoryBytes}`, "memory.current": "0", "memory.stat": "anon 0\nfile 0" }] : [],
    ...cpuShare ? [{ "cpu.max": `${Math.round(cpuShare * CPU_PERIOD_US)} ${CPU_PERIOD_US}` }] : [],
  ];
}

function limitFilesV1(controller: string, { memoryBytes, cpuShare }: ResourceLimits): Files[] {
  if (controller === "memory" && memoryBytes) {
    const stat = `cache 0\nrss 0\nhierarchical_memory_limit ${memoryBytes}`;
    return [{ "memory.limit_in_bytes": `${memoryBytes}`, "memory.usage_in_bytes": "0", "memory.stat": stat }];
  }
  if (controller !== "cpu" || !cpuShare) return [];
  return [{ "cpu.cfs_quota_us": `${Math.round(cpuShare * CPU_PERIOD_US)}`, "cpu.cfs_period_us": `${CPU_PERIOD_US}` }];
}

function newFolder(scratch: string): string {
  return mkdtempSync(`${scratch}/`);
}
