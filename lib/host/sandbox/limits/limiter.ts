import { CellError, MS, SECOND, toCellError } from "../../../base/mod.ts";
import type { ResourceLimits } from "../capsid_settings.ts";
import type { SandboxPlan } from "../sandbox_plan.ts";
import { type Delegation, delegationOf } from "./cgroup_delegation.ts";
import { divideGroup, InstanceCgroup, removeEmptyGroups } from "./instance_cgroup.ts";
import { InstanceProcessTree } from "./instance_process_tree.ts";
import { type Enforcers, enforcersOf, unenforcedLimits } from "./enforcer_selection.ts";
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
export type LimitsPlan = Pick<SandboxPlan, "instance" | "level" | "limits" | "isRequired">;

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
    if (worker === undefined) return undefined;
    this.#workers.delete(instance);
    setTimeout(() => this.#removeEmptyGroups(), SLOW_POLL_MS).unref();
    return this.#attempt(`ending the processes of ${instance}`, () => worker.end(wasKilled));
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
    const hasTrees = this.#workers.values().some(({ tree }) => tree !== undefined);
    const pids = hasTrees ? this.#attempt("listing processes", () => this.#listing.next(nowMs)) : undefined;
    for (const [instance, worker] of this.#workers) {
      this.#attempt(`watching the limits of ${instance}`, () => {
        if (pids !== undefined) worker.tree?.update(pids);
        worker.poll(nowMs);
      });
    }
    if (this.#workers.size > 0) this.#pollLater(hasTrees ? POLL_MS : SLOW_POLL_MS);
  }

  #attempt<T>(what: string, work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      this.options.log(`error: ${what}: ${toCellError(error).message}`);
      return undefined;
    }
  }
}

function hasAny(limits: ResourceLimits): boolean {
  return Object.values(limits).some((limit) => limit !== undefined);
}
