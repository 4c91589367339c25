import { CellError, logFailure, MS, SECOND, toCellError } from "../../../base/mod.ts";
import { allPids } from "../../sys/mod.ts";
import type { ResourceLimits } from "../capsid_settings.ts";
import type { CapLimits, LentLimits } from "../lent_limits.ts";
import type { SandboxPlan } from "../sandbox_plan.ts";
import { type Controller, CONTROLLERS, type Delegation, delegationOf } from "./cgroup_delegation.ts";
import { divideGroup, InstanceCgroup, removeEmptyGroups } from "./instance_cgroup.ts";
import { InstanceProcessTree } from "./instance_process_tree.ts";
import { type Enforcers, enforcersOf, unenforcedLimits } from "./enforcer_selection.ts";
import { LentPool } from "./lent_pool.ts";
import { LimitedWorker } from "./limited_worker.ts";
import { PidListing } from "./pid_listing.ts";
import { guardRestart } from "./systemd_restart_guard.ts";

/**
 * The interval at which the agent checks workers against their memory and process limits. A program can allocate about
 * 100 MiB, or start a few hundred processes, in this time.
 */
const POLL_MS = 100 * MS;
/**
 * The polling interval while the kernel enforces all limits. Killed processes also get this long to leave their group.
 */
const SLOW_POLL_MS = 1 * SECOND;

/** The parts of a plan that limits depend on. */
export type LimitsPlan = Pick<SandboxPlan, "instance" | "level" | "limits" | "isRequired" | "lent" | "confined">;

/** The options of a `Limiter`. */
export interface LimiterOptions {
  readonly home: string;
  log(line: string): void;
  /** The control group to use. @default that of this process, found when the first limit needs it */
  readonly delegation?: Delegation;
}

/** Enforces the resource limits of a node's workers. */
export class Limiter {
  readonly #workers = new Map<string, LimitedWorker>();
  /** The pools by name. An empty one stays, so that no instance escapes its debt of CPU time by ending. */
  readonly #pools = new Map<string, LentPool>();
  readonly #lent = new Map<string, { readonly pool: LentPool; readonly tree: InstanceProcessTree }>();
  readonly #listing = new PidListing();
  #delegation: Delegation | undefined;
  #isDivided = false;
  #timer: Timer | undefined;

  constructor(private readonly options: LimiterOptions) {
    this.#delegation = options.delegation;
  }

  /**
   * Returns a warning for each limit that this machine cannot enforce. Throws FAILED_PRECONDITION instead if the limits
   * are required.
   */
  check({ limits, isRequired }: Pick<LimitsPlan, "limits" | "isRequired">): string[] {
    const unenforced = hasAny(limits) ? unenforcedLimits(limits, this.#enforcers()) : [];
    if (!isRequired || unenforced.length === 0) return unenforced;
    throw new CellError("FAILED_PRECONDITION", `[cell.capsid] sandbox = "required", but ${unenforced.join("; ")}`);
  }

  /** Returns the limits of lent services that no control group enforces here, so that the agent watches them. */
  watchedIfLent(): Controller[] {
    const enforced = this.#dividedGroup() === undefined ? [] : this.#delegated().controllers;
    return CONTROLLERS.filter((controller) => !enforced.includes(controller));
  }

  /** Whether files in a tmpfs count for the memory limit. The agent's polling does not see them. */
  countsFilesInMemory(): boolean {
    return this.#enforcers().memoryBytes === "cgroup";
  }

  /**
   * Starts a worker under its limits. `spawn` gets the folder of the control group to start it in, if there is one. Throws like
   * `check`.
   */
  start<Child extends { readonly pid: number }>(
    plan: LimitsPlan,
    spawn: (options: { cgroup?: string }) => Child,
  ): Child {
    const shared = plan.lent ?? plan.confined?.cap;
    if (shared !== undefined) {
      const parent = this.#dividedGroup();
      const pool = this.#poolOf(shared);
      pool.assertRoom();
      const child = spawn(parent === undefined ? {} : { cgroup: pool.group(parent) });
      this.#watchPooled(plan, child.pid, pool);
      return child;
    }
    if (!hasAny(plan.limits)) return spawn({});
    const parent = this.#dividedGroup();
    this.check(plan);
    const group = parent === undefined ? undefined : InstanceCgroup.create(parent, plan.instance);
    group?.limit(plan.limits, this.#delegated().controllers);
    const child = spawn(group === undefined ? {} : { cgroup: group.folder });
    this.#watch(plan, child.pid, group);
    return child;
  }

  /** Takes over the limits of a worker that a former agent has started as `pid`. */
  adopt(plan: LimitsPlan, pid: number): void {
    const shared = plan.lent ?? plan.confined?.cap;
    if (shared !== undefined) {
      // The former agent may have paused it.
      return this.#watchPooled(plan, pid, this.#poolOf(shared)).signal("SIGCONT");
    }
    if (!hasAny(plan.limits)) return;
    const parent = this.#dividedGroup();
    const group = parent === undefined ? undefined : InstanceCgroup.of(pid, parent);
    // Set the limits again: they are lost if `guardRestart` has disabled the controllers.
    this.#attempt(`limiting ${plan.instance}`, () => group?.limit(plan.limits, this.#delegated().controllers));
    this.#watch(plan, pid, group);
  }

  /**
   * Kills the remaining processes of a worker that has ended. If a limit caused its death, returns a description of
   * that limit.
   */
  end(instance: string, wasKilled: boolean): string | undefined {
    const worker = this.#workers.get(instance);
    const lent = this.#lent.get(instance);
    if (worker === undefined && lent === undefined) return undefined;
    this.#workers.delete(instance);
    this.#lent.delete(instance);
    setTimeout(() => this.#removeEmptyGroups(), SLOW_POLL_MS).unref();
    const ofPool = lent?.pool.end(instance);
    return this.#attempt(`ending the processes of ${instance}`, () => worker?.end(wasKilled)) ?? ofPool;
  }

  #poolOf(limits: LentLimits | CapLimits): LentPool {
    const controllers = this.#dividedGroup() === undefined ? [] : this.#delegated().controllers;
    const pool = this.#pools.getOrInsertComputed(limits.pool, () => new LentPool(limits, controllers));
    pool.limits = limits;
    return pool;
  }

  #watchPooled(plan: LimitsPlan, pid: number, pool: LentPool): InstanceProcessTree {
    const { instance } = plan;
    // The control group is the pool's, so the agent watches the instance's own limits.
    if (plan.lent === undefined && hasAny(plan.limits)) this.#watch(plan, pid, undefined);
    const tree = new InstanceProcessTree(pid);
    tree.update(new Set(allPids()));
    pool.add(instance, tree);
    this.#lent.set(instance, { pool, tree });
    // Do not postpone a poll that is due: frequent starts would keep the limits from being watched.
    if (this.#lent.size === 1) this.#pollLater(POLL_MS);
    return tree;
  }

  #delegated(): Delegation {
    return this.#delegation ??= delegationOf(process.pid, this.options.home);
  }

  #enforcers(): Enforcers {
    return enforcersOf(this.#delegated().controllers);
  }

  /**
   * Returns the parent folder for the instances' groups. If setting it up fails, control groups are not used from then
   * on.
   */
  #dividedGroup(): string | undefined {
    const { folder, controllers } = this.#delegated();
    if (folder === undefined || controllers.length === 0) return undefined;
    try {
      if (!this.#isDivided) {
        guardRestart(folder, controllers);
        divideGroup(folder, controllers);
      }
    } catch (error) {
      this.options.log(`warn: dividing ${folder}: ${toCellError(error).message}; the agent keeps limits itself`);
      this.#delegation = { controllers: [], problem: "read-only" };
      return undefined;
    }
    this.#isDivided = true;
    this.#removeEmptyGroups();
    return folder;
  }

  #removeEmptyGroups(): void {
    const { folder } = this.#delegated();
    if (!this.#isDivided || folder === undefined) return;
    // Keep the groups of tracked workers: the cause of a recent death must still be read from them.
    const spared = new Set(this.#workers.values().map(({ group }) => group?.folder));
    this.#attempt("removing control groups", () => removeEmptyGroups(folder, spared));
  }

  #watch(plan: LimitsPlan, pid: number, group: InstanceCgroup | undefined): void {
    const enforcers = group === undefined ? enforcersOf([]) : this.#enforcers();
    const isPolled = (["memoryBytes", "processes"] as const)
      .some((limit) => plan.limits[limit] !== undefined && enforcers[limit] === "agent");
    const tree = isPolled ? new InstanceProcessTree(pid) : undefined;
    this.#workers.set(plan.instance, new LimitedWorker(plan, enforcers, group, tree));
    this.#pollLater(POLL_MS);
  }

  #pollLater(delayMs: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#poll(), delayMs).unref();
  }

  #poll(): void {
    const nowMs = performance.now();
    const hasTrees = this.#lent.size > 0 || this.#workers.values().some(({ tree }) => tree !== undefined);
    const pids = hasTrees ? this.#attempt("listing processes", () => this.#listing.next(nowMs)) : undefined;
    for (const [instance, worker] of this.#workers) {
      this.#attempt(`watching the limits of ${instance}`, () => {
        if (pids !== undefined) worker.tree?.update(pids);
        worker.poll(nowMs);
      });
    }
    this.#attempt("watching the limits of lent services", () => {
      if (pids !== undefined) { for (const { tree } of this.#lent.values()) tree.update(pids); }
      for (const pool of this.#pools.values()) pool.poll(nowMs);
    });
    if (this.#workers.size + this.#lent.size > 0) this.#pollLater(hasTrees ? POLL_MS : SLOW_POLL_MS);
  }

  #attempt<T>(what: string, work: () => T): T | undefined {
    return logFailure(this.options.log, `error: ${what}`, work);
  }
}

function hasAny(limits: ResourceLimits): boolean {
  return Object.values(limits).some((limit) => limit !== undefined);
}
