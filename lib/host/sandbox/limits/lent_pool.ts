import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, MIB, SECOND, sum } from "../../../base/mod.ts";
import { type CapLimits, type LentLimits, lentShares } from "../lent_limits.ts";
import type { Controller } from "./cgroup_delegation.ts";
import { limitFiles, workerThreadsMax } from "./instance_cgroup.ts";
import type { InstanceProcessTree } from "./instance_process_tree.ts";

/** A pool may save up its CPU share for this long, so that a start or a short call is not paused. */
const CREDIT_MS = 1 * SECOND;
/** A paused instance that still uses this much CPU time has resumed itself, as a timer's signal can do. */
const PAUSED_CPU_MS_MAX = 0.5 * SECOND;
/** The threads that a service may start beside those of the runtime. */
const OWN_THREADS_MAX = 32;

/** The processes of an instance, as far as a pool needs them. */
export type PoolProcesses = Pick<InstanceProcessTree, "roughBytes" | "cpuMs" | "threads" | "signal" | "kill">;

interface Member {
  readonly processes: PoolProcesses;
  cpuMs: number;
  pausedCpuMs: number;
  /** Why the pool has killed it. */
  reason?: string;
}

/**
 * Holds the instances of one pool to their common limits. With `controllers`, they share one control group. The agent
 * watches the other limits: it kills the largest instance for memory, and pauses all of them until they have made up
 * for their CPU time. No instance can stay paused for good, because lent sandboxes end with their agent.
 *
 * The pool of a capped application outlives its agent, so it is never paused. It limits only memory and CPU.
 */
export class LentPool {
  readonly #members = new Map<string, Member>();
  #creditMs = Infinity;
  #polledAtMs: number | undefined;
  #isPaused = false;

  constructor(public limits: LentLimits | CapLimits, private readonly controllers: readonly Controller[]) {}

  /** Undefined for the pool of a capped application. */
  get #shares(): ReturnType<typeof lentShares> | undefined {
    return "diskBytes" in this.limits ? lentShares(this.limits) : undefined;
  }

  get size(): number {
    return this.#members.size;
  }

  /** Throws RESOURCE_EXHAUSTED if the pool has no memory for another instance. */
  assertRoom(): void {
    const { instances = Infinity } = this.#shares ?? {};
    if (this.size < instances) return;
    throw new CellError("RESOURCE_EXHAUSTED", `the lent memory has room for ${instances} instances, which all run`);
  }

  /** Creates the pool's control group below `parent`, sets its limits, and returns its folder. */
  group(parent: string): string {
    // The name has the form of an instance's group, so that `removeEmptyGroups` removes it.
    const folder = join(parent, `${this.limits.pool}@0.000000`);
    mkdirSync(folder, { recursive: true });
    const { "memory.high": _, "memory.oom.group": __, ...files } = limitFiles(this.limits, this.controllers);
    if (this.#shares && this.controllers.includes("pids")) {
      files["pids.max"] = String(this.#shares.instances * threadsMax());
    }
    for (const [file, text] of Object.entries(files)) {
      if (file !== "memory.swap.max" || existsSync(join(folder, file))) writeFileSync(join(folder, file), text);
    }
    return folder;
  }

  add(instance: string, processes: PoolProcesses): void {
    this.#members.set(instance, { processes, cpuMs: processes.cpuMs(), pausedCpuMs: 0 });
  }

  /** Forgets an instance that has ended. Returns the reason if the pool has killed it. */
  end(instance: string): string | undefined {
    const reason = this.#members.get(instance)?.reason;
    this.#members.delete(instance);
    return reason;
  }

  /** Enforces the limits that the kernel does not. The members' processes must be up to date. */
  poll(nowMs: number): void {
    const living = [...this.#members.values()].filter(({ reason }) => reason === undefined);
    if (!this.controllers.includes("memory")) this.#watchMemory(living);
    if (!("diskBytes" in this.limits)) return;
    for (const member of living.filter(({ processes }) => processes.threads() > threadsMax())) {
      kill(member, `killed for having more than ${threadsMax()} threads`);
    }
    if (!this.controllers.includes("cpu")) this.#watchCpu(living, this.limits.cpuShare, nowMs);
  }

  #watchMemory(living: readonly Member[]): void {
    const { memoryBytes = Infinity } = this.limits;
    // The figures of a process leave out its files in memory, so its scratch space counts as full.
    const { scratchBytes = 0 } = this.#shares ?? {};
    const granted = this.#shares ? "are lent" : "are the cap of its application";
    const sized = living.map((member) => ({ member, bytes: sum(member.processes.roughBytes()) + scratchBytes }));
    let totalBytes = sum(sized.map(({ bytes }) => bytes));
    for (const { member, bytes } of sized.sort((one, other) => other.bytes - one.bytes)) {
      if (totalBytes <= memoryBytes) return;
      kill(
        member,
        `killed for using ${Math.ceil(bytes / MIB)} MiB, when ${Math.round(memoryBytes / MIB)} MiB ${granted}`,
      );
      totalBytes -= bytes;
    }
  }

  #watchCpu(living: readonly Member[], cpuShare: number, nowMs: number): void {
    const earnedMs = (nowMs - (this.#polledAtMs ?? nowMs)) * cpuShare;
    this.#polledAtMs = nowMs;
    let spentMs = 0;
    for (const member of living) {
      const usedMs = Math.max(0, member.processes.cpuMs() - member.cpuMs);
      member.cpuMs += usedMs;
      spentMs += usedMs;
      member.pausedCpuMs = this.#isPaused ? member.pausedCpuMs + usedMs : 0;
      if (member.pausedCpuMs > PAUSED_CPU_MS_MAX) kill(member, "killed for using more than the lent CPU while paused");
    }
    this.#creditMs = Math.min(CREDIT_MS * cpuShare, this.#creditMs + earnedMs - spentMs);
    const wasPaused = this.#isPaused;
    this.#isPaused = this.#creditMs < 0;
    if (!this.#isPaused && !wasPaused) return;
    for (const { processes } of living) processes.signal(this.#isPaused ? "SIGSTOP" : "SIGCONT");
  }
}

function threadsMax(): number {
  return workerThreadsMax() + OWN_THREADS_MAX;
}

function kill(member: Member, reason: string): void {
  member.reason ??= reason;
  member.processes.kill();
}
