import { existsSync, mkdirSync, readdirSync, rmdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { basename, dirname, join } from "node:path";
import { tolerating } from "../../../base/mod.ts";
import type { ResourceLimits } from "../capsid_settings.ts";
import { AGENT_GROUP, type Controller, CONTROLLERS, groupOf, textOf, wordsOf } from "./cgroup_delegation.ts";

/** The fraction of the memory limit above which the kernel throttles an instance and reclaims its page cache. */
const HIGH_SHARE = 0.9;
const CPU_PERIOD_MICROS = 100_000;
/** The smallest CPU quota that the kernel accepts in `cpu.max`. */
const CPU_QUOTA_MICROS_MIN = 1000;
/** The maximum number of rounds to empty a group, in which processes may still be forking. */
const MOVES_MAX = 10;
/** Three times the default `cpu.weight`, which instances have. Nice values do not count between groups. */
const AGENT_CPU_WEIGHT = "300";
const GROUP_NAME = /@\d+\.[0-9a-f]{6}$/;

/**
 * Returns the allowance for a worker's own threads, which `pids.max` counts: garbage collectors, compilers, one pool
 * thread per core, and bubblewrap.
 */
export function workerThreadsMax(cores: number = availableParallelism()): number {
  return 16 + Math.min(cores, 8) * 2 + cores;
}

/** Returns the cgroup files and values that enforce `limits`. */
export function limitFiles(limits: ResourceLimits, controllers: readonly Controller[]): { [file: string]: string } {
  const { memoryBytes, cpuShare, processes } = limits;
  const quota = Math.max(CPU_QUOTA_MICROS_MIN, Math.round((cpuShare ?? 0) * CPU_PERIOD_MICROS));
  return {
    ...memoryBytes !== undefined && controllers.includes("memory") && {
      "memory.max": String(memoryBytes),
      "memory.high": String(Math.floor(memoryBytes * HIGH_SHARE)),
      // Disable swap, or an instance over its memory limit would keep running until the machine's swap is full.
      "memory.swap.max": "0",
      "memory.oom.group": "1",
    },
    ...cpuShare !== undefined && controllers.includes("cpu") && { "cpu.max": `${quota} ${CPU_PERIOD_MICROS}` },
    ...processes !== undefined && controllers.includes("pids") &&
      { "pids.max": String(processes + workerThreadsMax()) },
  };
}

/**
 * Moves every process of a delegated group into the agent's leaf group, and enables `controllers` for the subgroups.
 */
export function divideGroup(folder: string, controllers: readonly Controller[]): void {
  mkdirSync(join(folder, AGENT_GROUP), { recursive: true });
  for (let move = 1;; move++) {
    for (const pid of wordsOf(join(folder, "cgroup.procs"))) {
      tolerating(["ESRCH"], () => writeFileSync(join(folder, AGENT_GROUP, "cgroup.procs"), pid));
    }
    const enabling = controllers.map((controller) => `+${controller}`).join(" ");
    const isEnabled = tolerating(move < MOVES_MAX ? ["EBUSY"] : [], () => {
      writeFileSync(join(folder, "cgroup.subtree_control"), enabling);
      return true;
    });
    if (isEnabled) break;
  }
  const weightFile = join(folder, AGENT_GROUP, "cpu.weight");
  if (existsSync(weightFile)) writeFileSync(weightFile, AGENT_CPU_WEIGHT);
}

/**
 * Removes the groups of ended instances, except the `spared` folders. The kernel refuses to remove a group that has
 * processes.
 */
export function removeEmptyGroups(folder: string, spared: ReadonlySet<string | undefined>): void {
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder).filter((name) => GROUP_NAME.test(name) && !spared.has(join(folder, name)))) {
    tolerating(["EBUSY", "ENOENT", "ENOTEMPTY"], () => rmdirSync(join(folder, name)));
  }
}

/** The controllers that limit a process in the group of its instance; none if it has no such group. */
export function controllersOver(pid: number): Controller[] {
  const folder = groupOf(pid);
  if (folder === undefined || !GROUP_NAME.test(folder)) return [];
  return CONTROLLERS.filter((controller) => /^\d/.test(textOf(join(folder, `${controller}.max`))));
}

/** The control group of one worker and everything that it starts. */
export class InstanceCgroup {
  #throttles = 0;

  private constructor(readonly folder: string) {}

  /** Creates a group with a unique name, because the previous worker's processes may still be exiting in theirs. */
  static create(parent: string, instance: string): InstanceCgroup {
    const folder = join(parent, `${instance}.${crypto.randomUUID().slice(0, 6)}`);
    mkdirSync(folder);
    return new InstanceCgroup(folder);
  }

  /** The group below `parent` that a former agent has started a process in; undefined if it runs elsewhere. */
  static of(pid: number, parent: string, root?: string): InstanceCgroup | undefined {
    const folder = groupOf(pid, root);
    const isOurs = folder !== undefined && dirname(folder) === parent && GROUP_NAME.test(basename(folder));
    return isOurs ? new InstanceCgroup(folder) : undefined;
  }

  limit(limits: ResourceLimits, controllers: readonly Controller[]): void {
    for (const [file, text] of Object.entries(limitFiles(limits, controllers))) {
      const path = join(this.folder, file);
      // Skip `memory.swap.max` if it is missing, as on a kernel without swap support.
      if (file !== "memory.swap.max" || existsSync(path)) writeFileSync(path, text);
    }
  }

  /** Why the kernel has killed in this group: for the group's own limit, or because the machine was short of memory. */
  memoryKill(): "limit" | "machine" | undefined {
    if (this.#events("oom_kill") === 0) return undefined;
    return this.#events("oom") > 0 ? "limit" : "machine";
  }

  /** Whether the group is above `memory.high`, which means that the kernel has nothing left to reclaim from it. */
  isAboveHigh(): boolean {
    const [current, high] = ["current", "high"].map((name) => parseInt(textOf(join(this.folder, `memory.${name}`))));
    return current! > high!;
  }

  /** Whether the group is above `memory.high`, and has asked for more since the last call. */
  isThrottled(): boolean {
    const before = this.#throttles;
    this.#throttles = this.#events("high");
    return this.#throttles > before && this.isAboveHigh();
  }

  /** Kills every process, also those that have left the worker's session. `cgroup.kill` came with Linux 5.14. */
  kill(): void {
    const file = join(this.folder, "cgroup.kill");
    if (existsSync(file)) return writeFileSync(file, "1");
    for (const pid of wordsOf(join(this.folder, "cgroup.procs")).map(Number).filter((pid) => pid > 0)) {
      tolerating(["ESRCH", "EPERM"], () => process.kill(pid, "SIGKILL"));
    }
  }

  #events(name: string): number {
    return Number(new RegExp(`^${name} (\\d+)$`, "m").exec(textOf(join(this.folder, "memory.events")))?.[1] ?? 0);
  }
}
