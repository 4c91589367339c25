import { MIB, SECOND, sum } from "../../../base/mod.ts";
import type { ResourceLimits } from "../capsid_settings.ts";
import type { SandboxPlan } from "../sandbox_plan.ts";
import type { InstanceCgroup } from "./instance_cgroup.ts";
import type { InstanceProcessTree } from "./instance_process_tree.ts";
import type { Enforcers } from "./enforcer_selection.ts";

/** The result of `end` if the machine has run out of memory, and the worker was within its own limit. */
export const MACHINE_OUT_OF_MEMORY = "killed by the kernel, since memory was short";

/**
 * A control group counts as over its memory limit after it was throttled in this many consecutive periods. Above
 * `memory.high`, the kernel delays each allocation of a group without swap by up to 2 s, so reaching `memory.max` could
 * take hours.
 */
const THROTTLED_PERIODS_MAX = 2;
const THROTTLED_PERIOD_MS = 2.5 * SECOND;
/** The number of processes that bubblewrap adds to a worker: a parent outside the sandbox, and an init inside. */
const BUBBLEWRAP_PROCESSES = 2;

/** A running worker with limits. It detects when the worker exceeds a limit, and kills it with all its descendants. */
export class LimitedWorker {
  #reason: string | undefined;
  #wasOverTogether = false;
  #throttledPeriods = 0;
  #periodStartMs = 0;

  /** `tree` is given if the agent itself enforces one of the limits. */
  constructor(
    private readonly plan: Pick<SandboxPlan, "level" | "limits" | "container" | "lent" | "confined">,
    private readonly enforcers: Enforcers,
    readonly group: InstanceCgroup | undefined,
    readonly tree: InstanceProcessTree | undefined,
  ) {}

  /** Kills the worker if it is over a limit. Its tree must be up to date. */
  poll(nowMs: number): void {
    if (this.#reason !== undefined) return;
    this.#reason = this.#excessOfProcesses() ?? this.#excessOfMemory(nowMs);
    if (this.#reason !== undefined) this.#kill();
  }

  /**
   * Kills the remaining processes of a worker that has ended. If a limit caused its death, returns a description of
   * that limit.
   */
  end(wasKilled: boolean): string | undefined {
    const memoryKill = this.group?.memoryKill();
    this.#kill();
    if (this.#reason !== undefined) return this.#reason;
    if (memoryKill === "machine") return MACHINE_OUT_OF_MEMORY;
    // Also blame the memory limit if a throttled worker was killed, because throttling makes it miss its heartbeats.
    return memoryKill === "limit" || wasKilled && this.#throttledPeriods > 0 ? this.#memoryReason() : undefined;
  }

  #kill(): void {
    this.group?.kill();
    this.tree?.kill();
  }

  #keptByAgent(limit: keyof ResourceLimits): number | undefined {
    return this.enforcers[limit] === "agent" ? this.plan.limits[limit] : undefined;
  }

  #excessOfProcesses(): string | undefined {
    const limit = this.#keptByAgent("processes");
    const { level, container, lent, confined } = this.plan;
    // An image adds a second bubblewrap, and slirp4netns.
    const ofImage = container === undefined
      ? Number(confined?.outbound !== undefined)
      : BUBBLEWRAP_PROCESSES + Number(container.hasOutbound);
    // A worker that writes its own log has a shell for that.
    const ofLog = lent === undefined ? 1 : 0;
    const count = (this.tree?.size ?? 0) - (level === "bubblewrap" ? BUBBLEWRAP_PROCESSES : 0) - ofImage - ofLog;
    if (limit === undefined || count <= limit) return undefined;
    return `killed for having ${count} processes, over its limit of ${limit} ([cell.capsid] processes)`;
  }

  #excessOfMemory(nowMs: number): string | undefined {
    if (this.enforcers.memoryBytes === "cgroup") return this.#isStuck(nowMs) ? this.#memoryReason() : undefined;
    const limit = this.#keptByAgent("memoryBytes");
    if (limit === undefined || this.tree === undefined) return undefined;
    const rough = this.tree.roughBytes();
    if (rough.some((bytes) => bytes > limit)) return this.#memoryReason(sum(rough));
    // The processes' total memory must exceed the limit in two consecutive polls. Between `vfork` and `exec`, a child
    // reports all of its parent's memory as its own.
    const exact = sum(rough) > limit ? sum(this.tree.exactBytes()) : 0;
    const wasOver = this.#wasOverTogether;
    this.#wasOverTogether = exact > limit;
    return wasOver && exact > limit ? this.#memoryReason(exact) : undefined;
  }

  #isStuck(nowMs: number): boolean {
    if (this.group === undefined || nowMs - this.#periodStartMs < THROTTLED_PERIOD_MS) return false;
    this.#periodStartMs = nowMs;
    this.#throttledPeriods = this.group.isThrottled() ? this.#throttledPeriods + 1 : 0;
    return this.#throttledPeriods >= THROTTLED_PERIODS_MAX;
  }

  #memoryReason(usedBytes?: number): string {
    const limit = `${Math.round((this.plan.limits.memoryBytes ?? 0) / MIB)} MiB ([cell.capsid] memory)`;
    if (usedBytes === undefined) return `killed for reaching its memory limit of ${limit}`;
    return `killed for using ${Math.ceil(usedBytes / MIB)} MiB, over its memory limit of ${limit}`;
  }
}
