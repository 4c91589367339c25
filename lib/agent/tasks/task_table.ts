import { join } from "node:path";
import { CellError, isDiskFull, MINUTE, MS, retryWithin, SECOND, succeeds, toCellError } from "../../base/mod.ts";
import { checkDataDisk, formatInstanceId, home, INSTANCE_NUMBER_MAX } from "../../host/home/mod.ts";
import { dataSettings, packageManifest } from "../../package/mod.ts";
import type { InstanceId } from "../core/mod.ts";
import type { ReleaseCode } from "../../state/mod.ts";
import { Task, type TaskCommand, type TaskLauncher } from "./task.ts";
import { pendingPathsOfPackage } from "../process/mod.ts";

/** The maximum number of concurrent `cell exec` commands per service on a node. */
const COMMANDS_MAX = 16;
const POLL_MS = 50 * MS;
/**
 * How long to wait for a task's writes to be replicated. It exceeds one sync's timeout, because a task may write a lot.
 */
const COPY_MS_MAX = 1 * MINUTE;

/**
 * The methods of `DataLeases` that tasks need: getting a service's fencing token, and waiting until its data is
 * replicated.
 */
export interface TaskLeases {
  fenceOf(service: string): number | undefined;
  sync(service: string, fence: number): Promise<unknown>;
  /**
   * Returns what a process of this package has to await before it starts, if anything: a package without `[cell.data]`
   * detaches this node's copy, which must be idle for that.
   */
  startWait(service: string, sha256: string): Promise<unknown> | undefined;
  /**
   * Backs up the service's data before its newest release's `before_release`, within seconds. Returns the time to which
   * a restore would undo that command; undefined if there is no such backup.
   */
  restorePoint(service: string): Promise<Date | undefined>;
}

/** The dependencies of `Tasks`. */
export interface TasksOptions extends TaskLauncher {
  leases(): TaskLeases | undefined;
  environmentOf(service: string, release: ReleaseCode): ReleaseCode["env"];
  isDeployed(service: string): boolean;
}

/** A task that runs. */
export interface StartedTask {
  readonly task: Task;
  /** Whether the node still has the lease under which the task began. True if it needs none. */
  hasLease(): boolean;
  /** Resolves when the task's writes are replicated to the other nodes. Throws UNAVAILABLE otherwise. */
  copied(): Promise<void>;
}

/** Tracks this node's tasks: the running commands of `cell exec` and `before_release`. */
export class Tasks {
  isEnding = false;
  readonly #running = new Set<Task>();

  constructor(private readonly options: TasksOptions) {}

  /** Whether a service has a running task, which may write to its folder. */
  has(service: string): boolean {
    return this.#running.values().some(({ id }) => id.service === service);
  }

  /** Whether `cell exec` runs in an instance, or beside all instances of its service. */
  spares(id: InstanceId): boolean {
    return this.#running.values().some(({ spares }) => spares === id.service || spares === formatInstanceId(id));
  }

  /**
   * Returns a service's fencing token; undefined unless this node has its lease and owns its replicated data, if any.
   */
  fenceOf(service: string): number | undefined {
    return this.options.leases()?.fenceOf(service);
  }

  /** See `TaskLeases.startWait` and `pendingPathsOfPackage`. */
  startWait(service: string, release: ReleaseCode): Promise<unknown> | undefined {
    return this.options.leases()?.startWait(service, release.package) ??
      pendingPathsOfPackage(release.package);
  }

  /** See `TaskLeases.restorePoint`. */
  async restorePoint(service: string): Promise<Date | undefined> {
    return await this.options.leases()?.restorePoint(service);
  }

  /**
   * Starts a task. Throws RESOURCE_EXHAUSTED beyond `COMMANDS_MAX`, and any error that would keep a worker from
   * starting.
   */
  start(service: string, release: ReleaseCode, asked: TaskCommand): StartedTask {
    const { environmentOf, isDeployed } = this.options;
    if (this.isEnding) throw new CellError("FAILED_PRECONDITION", "the nucleus is going down");
    const fence = release.marks.isLeased && this.fenceOf(service);
    const isCopied = dataSettings(packageManifest(release.package)) !== undefined;
    if (isCopied && fence === undefined) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `this node does not own the data of ${service}. See cell data ${service}`,
      );
    }
    checkDataDisk(service);
    const id = { service, number: asked.isBeforeRelease ? INSTANCE_NUMBER_MAX : this.#freeNumber(service) };
    // Drop the `kept` mark for `cell exec`. The mark makes this node record the database schemas as the start of a
    // release.
    const kept = asked.isBeforeRelease ? release.marks.kept : undefined;
    const marks = { ...release.marks, kept, isLeased: fence !== undefined || undefined };
    const task = this.#launch(id, { ...release, env: environmentOf(service, { ...release, marks }) }, asked);
    const hasLease = (): boolean => fence === undefined || this.fenceOf(service) === fence;
    const polling = setInterval(() => {
      if (!hasLease()) task.stop(`was killed, because this node no longer owns ${service}`, "SIGKILL");
      else if (!isDeployed(service)) task.stop(`was killed, because ${service} has left this node`, "SIGKILL");
      // Where the instance has a pid namespace, the kernel has done this already.
      else if (task.instance?.hasEnded()) succeeds(() => task.control({ signal: "SIGKILL" }));
    }, POLL_MS);
    this.#running.add(task);
    void task.ended.then(() => (clearInterval(polling), this.#running.delete(task)));
    return { task, hasLease, copied: async () => isCopied ? await this.#sync(service, fence!) : undefined };
  }

  /** Ends all tasks, and starts no more. */
  async end(): Promise<void> {
    this.isEnding = true;
    for (const task of this.#running) task.stop("was ended, because the nucleus is going down");
    await Promise.all(this.#running.values().map(({ ended }) => ended));
  }

  async #sync(service: string, fence: number): Promise<void> {
    const hasLease = (): boolean => this.fenceOf(service) === fence;
    try {
      await retryWithin(COPY_MS_MAX, () => this.options.leases()!.sync(service, fence), hasLease, {
        intervalMs: SECOND,
      });
    } catch (error) {
      const message = `the command has ended, but the copies may lack its writes: ${toCellError(error).message}`;
      throw new CellError("UNAVAILABLE", message, { retryable: false });
    }
  }

  #launch(id: InstanceId, code: ReleaseCode, asked: TaskCommand): Task {
    try {
      return new Task(id, code, asked, this.options);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      const advice = `Delete files on this node, for example in ${join(home(), "data", id.service)}`;
      throw new CellError("RESOURCE_EXHAUSTED", `the disk of ${home()} is too full to start a command. ${advice}`, {
        cause: error,
      });
    }
  }

  /** Returns a free instance number from the top of the range, which workers never reach. */
  #freeNumber(service: string): number {
    for (let number = INSTANCE_NUMBER_MAX - COMMANDS_MAX; number < INSTANCE_NUMBER_MAX; number++) {
      if (!this.#running.values().some(({ id }) => id.service === service && id.number === number)) return number;
    }
    throw new CellError("RESOURCE_EXHAUSTED", `${COMMANDS_MAX} commands of ${service} run on this node already`);
  }
}
