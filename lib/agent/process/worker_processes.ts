import { constants } from "node:os";
import { holdsWithin, MS, succeeds } from "../../base/mod.ts";
import {
  InstanceProcessTree,
  removeSandbox,
  removeSandboxesBut,
  type SandboxPlan,
  sealOwnFolder,
  type StoredSandbox,
  storedSandboxes,
  storeSandbox,
} from "../../host/sandbox/mod.ts";
import {
  formatInstanceId,
  hideSocket,
  type InstanceOrigin,
  markProcess,
  publishName,
  showSocket,
  withdrawName,
} from "../../host/home/mod.ts";
import { SandboxLogWatcher } from "../../host/logs/mod.ts";
import { forwardFinalCounters } from "../../service/mod.ts";
import { commandOf, identityOf, processEntry, type ProcessIdentity, ProcessTree } from "../../host/sys/mod.ts";
import type { ExitStatus, InstanceId } from "../core/mod.ts";
import { isRunning } from "./process_scan.ts";
import { marksTree } from "./release_timeouts.ts";
import { askToEnd, isPidReused, killGroup, send } from "./signal.ts";

/** bubblewrap exits with this plus the number of the signal that has ended the worker. */
const SIGNALLED = 128;
/** The signals that a worker handles. An exit code of 128 plus one of them comes from the worker itself. */
const HANDLED: readonly string[] = ["SIGTERM", "SIGINT"];
const POLL_MS = 10 * MS;

/**
 * The processes of one instance. Without bubblewrap the launcher is the worker. With it the worker is a child of the
 * launcher, or a grandchild behind the first process of a pid namespace, and is not known until it asks for its name.
 */
export class WorkerProcesses {
  #worker: ProcessIdentity | undefined;
  #init: ProcessIdentity | undefined;
  #unmark: (() => void) | undefined;
  #log: SandboxLogWatcher | undefined;
  /**
   * Tracks the daemons of a service that sees only its own files under Landlock, which has no pid namespace to end
   * them.
   */
  readonly #tree: InstanceProcessTree | undefined;

  private constructor(
    readonly id: InstanceId,
    readonly launcher: ProcessIdentity,
    /** The sandbox; undefined for a role, and for a worker of a version without sandboxes. */
    readonly plan: SandboxPlan | undefined,
    /** Whether all descendants are killed with the worker, even those outside its process group. */
    private readonly hasProgram: boolean,
  ) {
    if (plan?.level === "landlock" && plan.view === "own") this.#tree = new InstanceProcessTree(launcher.pid);
  }

  /** A process that this agent has just started. */
  static started(id: InstanceId, pid: number, plan: SandboxPlan | undefined, sha256: string): WorkerProcesses {
    const started = new WorkerProcesses(id, identityOf(pid), plan, marksTree(sha256));
    if (plan?.level !== "bubblewrap") started.#worker = started.launcher;
    started.watchLog();
    return started;
  }

  /** Describes a worker that a previous agent started. Its sandbox is looked up in `stored`. */
  static found(id: InstanceId, pid: number, stored: readonly StoredSandbox[]): WorkerProcesses {
    const worker = identityOf(pid);
    const sandbox = stored.find((one) => one.worker?.pid === pid && one.worker.startTicks === worker.startTicks);
    const found = new WorkerProcesses(id, sandbox?.launcher ?? worker, sandbox?.plan, marksTree(commandOf(pid).at(-1)));
    found.#worker = worker;
    found.#init = sandbox?.init;
    found.watchLog();
    return found;
  }

  /** The worker's pid; the launcher's while the worker is not known. */
  get pid(): number {
    return (this.#worker ?? this.launcher).pid;
  }

  /** Whether the worker is sandboxed. The agent then publishes its files in `run/` and limits the size of its log. */
  get isConfined(): boolean {
    return this.plan !== undefined && this.plan.level !== "none";
  }

  /** Records the sandbox for a later agent. */
  store(): void {
    const { plan, launcher } = this;
    const known = { ...this.#worker && { worker: this.#worker }, ...this.#init && { init: this.#init } };
    if (plan !== undefined) storeSandbox({ plan, launcher, ...known });
  }

  /**
   * Whether `pid`, as reported by the kernel, is the worker. The first call identifies the worker by its descent from
   * the launcher. Throws if that cannot be stored, as on a full disk.
   */
  meet(pid: number): boolean {
    if (this.#worker !== undefined) return this.#worker.pid === pid;
    const parent = processEntry(pid)?.parent;
    const hasInit = this.plan?.view === "own";
    if (parent === undefined || (hasInit ? processEntry(parent)?.parent : parent) !== this.launcher.pid) return false;
    this.#worker = identityOf(pid);
    if (hasInit) this.#init = identityOf(parent);
    try {
      this.store();
    } catch (error) {
      // Forget the worker: the supervisor still has the launcher's pid, and would ignore an exit with another.
      this.#worker = this.#init = undefined;
      throw error;
    }
    return true;
  }

  /** Publishes the sandboxed worker's lock file as the instance lock. Throws ALREADY_EXISTS like `claimInstance`. */
  async claimNameFor(origin: InstanceOrigin): Promise<void> {
    if (this.plan!.lent !== undefined) sealOwnFolder(this.plan!.ownFolder);
    await publishName(this.id.service, this.id.number, origin, this.pid, this.plan!.ownFolder);
  }

  /** Makes the listening worker's socket visible to callers. */
  showSocket(): void {
    if (this.isConfined) showSocket(this.plan!.instance, this.pid, this.plan!.ownFolder);
  }

  /** Keeps the log of a sandboxed worker within its size limit and at its path. */
  watchLog(): void {
    if (!this.isConfined || this.plan!.lent !== undefined) return;
    // On a full disk, log lines are lost, as for every worker. The next heartbeat tries again.
    succeeds(() => (this.#log ??= new SandboxLogWatcher(this.plan!.instance)).look());
  }

  /**
   * Sends SIGTERM to the worker itself, since bubblewrap would exit at once. A worker that is not identified yet has
   * run no service code, and is killed.
   */
  drain(): void {
    if (this.#worker === undefined) return this.kill();
    if (this.isConfined) this.#unmark ??= markProcess(this.plan!.instance, this.pid);
    askToEnd(this.#worker);
    if (this.isConfined) hideSocket(this.plan!.instance, this.pid);
  }

  /** Kills the worker and its process group. The launcher then exits by itself with the worker's status. */
  kill(): void {
    const worker = this.#worker;
    // Also kill the worker by pid: it leaves the launcher's process group only after it has its instance lock.
    if (worker !== undefined && !isPidReused(worker)) send(worker.pid, "SIGKILL");
    killGroup(worker ?? this.launcher);
  }

  /**
   * Kills the remaining processes after the launcher has exited. Returns whether the worker and its program are gone.
   */
  endRest(): boolean {
    killGroup(this.launcher);
    this.#tree?.kill();
    const worker = this.#worker;
    if (worker === undefined) return true;
    const { pid, startTicks = 0 } = worker;
    const isProgramGone = !this.hasProgram || new ProcessTree({ pid, startTicks }).kill();
    if (worker === this.launcher) return isProgramGone;
    this.kill();
    return isProgramGone && !isRunning(worker);
  }

  /** Resolves when `endRest` says that the worker is gone. */
  async untilGone(): Promise<void> {
    await holdsWithin(Infinity, () => this.endRest(), { intervalMs: POLL_MS });
  }

  /** How the worker has ended, by the status of the launcher. */
  statusOf(status: ExitStatus): ExitStatus {
    if (this.plan?.level !== "bubblewrap" || status.code === null) return status;
    const [signal] = Object.entries(constants.signals).find(([, number]) => SIGNALLED + number === status.code) ?? [];
    return signal === undefined || HANDLED.includes(signal) ? status : { code: null, signal };
  }

  /** Removes the files of an instance that has ended. */
  removeFiles(): void {
    this.#unmark?.();
    withdrawName(formatInstanceId(this.id), this.pid);
    this.watchLog();
    this.#log?.close();
    if (this.plan === undefined) return;
    const { ownFolder, instance } = this.plan;
    if (this.isConfined) forwardFinalCounters(ownFolder, { service: this.id.service, instance, pid: this.pid });
    removeSandbox(ownFolder);
  }
}

/**
 * Ends and removes the sandboxes of a former agent that have no worker, and returns the others. A worker that never asked for
 * its name has run no service code, so nothing is lost with it.
 */
export function sweepSandboxes(): StoredSandbox[] {
  const lives = (one: ProcessIdentity | undefined): boolean => one !== undefined && isRunning(one);
  const stored = storedSandboxes();
  const kept = stored.filter(({ worker }) => lives(worker));
  for (const { worker, launcher, init } of stored) {
    if (worker === undefined && lives(launcher)) killGroup(launcher);
    if (!lives(worker) && lives(init)) send(init!.pid, "SIGKILL");
  }
  removeSandboxesBut(kept);
  return kept;
}
