import { closeSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { addVisitorRoute } from "../../host/sys/namespaces/mod.ts";
import { DELAYED_START_VARIABLE } from "../../service/agent_api/mod.ts";
import { logFailure, orElse, succeeds } from "../../base/mod.ts";
import {
  type Launch,
  lentShares,
  MACHINE_OUT_OF_MEMORY,
  removeSandbox,
  type SandboxPlan,
  type StoredSandbox,
  storedSandboxes,
} from "../../host/sandbox/mod.ts";
import { dataDirectory, formatInstanceId, logsDirectory, socketFile } from "../../host/home/mod.ts";
import { RelayedLog } from "../../host/logs/mod.ts";
import { effectiveUserId, QUIET_ALLOCATOR, withLowPorts } from "../../host/sys/mod.ts";
import { packageManifest, programSettings, roleOf } from "../../package/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { ExitStatus, InstanceId } from "../core/mod.ts";
import { makeRoomForStart } from "./disk_reserve.ts";
import { waitForAdoptedExit } from "./adopted_worker_exit.ts";
import type { WorkerCode } from "./worker_code.ts";
import { lentEnvironment, workerEnvironment } from "./worker_environment.ts";
import { InProcessRoles } from "./in_process_roles.ts";
import { lowerPriority } from "./priority.ts";
import { ownPlaces, type ReleaseSandboxes, releaseVariables } from "./release_sandboxes.ts";
import { WorkerProcesses } from "./worker_processes.ts";

/** The one role that inherits the right to open ports below 1024. Its worker runs no code of a package. */
const LOW_PORTS_ROLE = "gateway";
const LOG_MODE = 0o600;
/** The `oom_score_adj` of workers. 1000 would count as using all memory. */
const EXPENDABLE = "500";

/** The options of `ProcessManager`. */
export interface ProcessManagerOptions {
  /** The command that runs a worker. SERVICE, NUMBER, RELEASE and the package's SHA-256 are appended. */
  readonly workerCommand: readonly string[];
  /** Provides the workers' sandboxes. @default none: workers run without a sandbox */
  readonly sandboxes?: ReleaseSandboxes | undefined;
  /** The roles that run inside this process. @default none: every instance is a worker */
  readonly inProcessRoles?: readonly RoleEntry[];
  log(line: string): void;
  /** Called when a worker and its whole process group have exited. */
  onExit(id: InstanceId, pid: number, status: ExitStatus): void;
}

/**
 * The workers of this node, at most one per instance. Each leads a session and a process group of its own: the terminal's
 * signals do not reach it, and whatever it starts can be ended with it.
 */
export class ProcessManager {
  readonly #workers = new Map<string, WorkerProcesses>();

  readonly inProcessRoles: InProcessRoles;

  constructor(private readonly options: ProcessManagerOptions) {
    const { inProcessRoles: roles = [], log, onExit } = options;
    this.inProcessRoles = new InProcessRoles({ roles, log, onExit: (id, status) => onExit(id, process.pid, status) });
  }

  get size(): number {
    return this.#workers.size + this.inProcessRoles.size;
  }

  pidOf(id: InstanceId): number | undefined {
    return this.inProcessRoles.has(id) ? process.pid : this.#workerOf(id)?.pid;
  }

  /** The sandbox that an instance was started in; undefined for a role, and for a worker of a version without sandboxes. */
  planOf(id: InstanceId): SandboxPlan | undefined {
    return this.#workerOf(id)?.plan;
  }

  /** Returns the pids of the launchers, each of which has its own exit waiter. */
  launcherPids(): Set<number> {
    return new Set(this.#workers.values().map(({ launcher }) => launcher.pid));
  }

  /** Starts a worker and returns its pid, or its launcher's pid under bubblewrap. Throws if it cannot be started. */
  spawn(id: InstanceId, code: WorkerCode): number {
    if (this.inProcessRoles.admit(id, code)) return process.pid;
    makeRoomForStart();
    const { sandboxes, log } = this.options;
    const chosen = sandboxes?.choose(code);
    if (chosen) logFailure(log, `warn: the public ports of ${id.service}`, () => routeVisitorsOf(code.package));
    const plan = chosen && sandboxes!.prepare(id, code, chosen);
    try {
      const start = (): WorkerProcesses => this.#start(id, code, plan);
      const started = plan === undefined && roleOf(code.package) === LOW_PORTS_ROLE ? withLowPorts(start) : start();
      this.#workers.set(formatInstanceId(id), started);
      logFailure(log, `error: recording the sandbox of ${formatInstanceId(id)}`, () => started.store());
      return started.pid;
    } catch (error) {
      if (plan !== undefined) removeSandbox(plan.ownFolder);
      throw error;
    }
  }

  /** Takes over a worker that runs already. */
  adopt(id: InstanceId, pid: number, stored: readonly StoredSandbox[] = storedSandboxes()): void {
    const instance = formatInstanceId(id);
    const found = WorkerProcesses.found(id, pid, stored);
    this.#workers.set(instance, found);
    if (found.plan !== undefined) this.options.sandboxes?.limiter.adopt(found.plan, found.launcher.pid);
    void waitForAdoptedExit(found.launcher, pid, socketFile(instance)).then((status) => this.#onExit(found, status));
  }

  /** Returns the instance's processes if `pid` is its sandboxed worker. From then on, `pidOf` returns that pid. */
  identifyWorker(id: InstanceId, pid: number): Pick<WorkerProcesses, "claimNameFor"> | undefined {
    const started = this.#workerOf(id);
    if (started?.isConfined !== true || !started.meet(pid)) return undefined;
    // The launcher may have forked before its own OOM score and priority were set.
    lowerPriority(pid);
    makeExpendable(pid);
    return started;
  }

  /** Makes the socket of a serving worker visible to callers. */
  showSocket(id: InstanceId): void {
    this.#workerOf(id)?.showSocket();
  }

  /** Keeps the log of a sandboxed worker within its size limit. */
  watchLog(id: InstanceId): void {
    this.#workerOf(id)?.watchLog();
  }

  drain(id: InstanceId): void {
    const worker = this.#workerOf(id);
    if (worker !== undefined) worker.drain();
    else this.inProcessRoles.end(id);
  }

  kill(id: InstanceId): void {
    const worker = this.#workerOf(id);
    if (worker !== undefined) worker.kill();
    else this.inProcessRoles.end(id);
  }

  killAll(): void {
    for (const worker of this.#workers.values()) worker.kill();
  }

  #start(id: InstanceId, code: WorkerCode, plan: SandboxPlan | undefined): WorkerProcesses {
    const instance = formatInstanceId(id);
    const cwd = dataDirectory(id.service);
    const isRole = roleOf(code.package) !== undefined;
    const allocator = isRole ? QUIET_ALLOCATOR : {};
    const own = { ...allocator, ...releaseVariables(id.service, plan, code) };
    const told = code.isHeld ? { [DELAYED_START_VARIABLE]: "1" } : {};
    const worker: Launch = {
      command: [...this.options.workerCommand, id.service, String(id.number), String(code.release), code.package],
      env: plan?.lent
        ? lentEnvironment(instance, code.env, { ...ownPlaces(id.service, plan), ...told })
        : workerEnvironment(instance, own, told),
      files: [],
      folder: cwd,
    };
    const { command, env, files } = plan === undefined ? worker : this.options.sandboxes!.wrap(plan, worker, code);
    const relayed = plan?.lent && new RelayedLog(instance, lentShares(plan.lent).logBytes);
    const log = relayed?.output ?? openLog(instance);
    try {
      const spawn = (limited: { cgroup?: string }): Bun.Subprocess =>
        Bun.spawn([...command], {
          ...limited,
          cwd,
          env,
          stdio: ["ignore", log ?? "ignore", log ?? "ignore", ...files],
          detached: true,
          onExit: (ended, code) => {
            relayed?.close();
            void this.#onExit(started, { code, signal: signalName(ended.signalCode) });
          },
        });
      const child = plan === undefined ? spawn({}) : this.options.sandboxes!.limiter.start(plan, spawn);
      if (!isRole) lowerPriority(child.pid);
      makeExpendable(child.pid);
      const started = WorkerProcesses.started(id, child.pid, plan, code.package);
      return started;
    } catch (error) {
      relayed?.close();
      throw error;
    } finally {
      for (const fd of log === undefined ? files : [log, ...files]) closeSync(fd);
    }
  }

  #workerOf(id: InstanceId): WorkerProcesses | undefined {
    return this.#workers.get(formatInstanceId(id));
  }

  async #onExit(ended: WorkerProcesses, status: ExitStatus): Promise<void> {
    if (!ended.endRest()) await ended.untilGone();
    const instance = formatInstanceId(ended.id);
    if (this.#workers.get(instance) === ended) this.#workers.delete(instance);
    logFailure(this.options.log, `error: removing the sandbox of ${instance}`, () => ended.removeFiles());
    const own = ended.statusOf(status);
    const overLimit = this.options.sandboxes?.limiter.end(instance, own.signal === "SIGKILL");
    const limit = overLimit !== undefined && { overLimit, isOutOfMemory: overLimit === MACHINE_OUT_OF_MEMORY };
    this.options.onExit(ended.id, ended.pid, { ...own, ...limit });
  }
}

/** Returns the name of a signal. The runtime reports some signals only by number. */
function signalName(signal: NodeJS.Signals | number | null): string | null {
  return typeof signal === "number" ? `signal ${signal}` : signal;
}

/**
 * Raises a process's OOM score, so that the kernel kills it before the agent. The agent is larger than most workers,
 * and is needed to restart them. The process's children inherit the score.
 */
export function makeExpendable(pid: number): void {
  // The write fails if the process has exited, or this is not Linux. Linux lets every user raise the score.
  succeeds(() => writeFileSync(`/proc/${pid}/oom_score_adj`, EXPENDABLE));
}

/** Opens an instance's log. Returns undefined on failure, because a full disk must not keep a service from running. */
function openLog(instance: string): number | undefined {
  return orElse(() => openSync(join(logsDirectory(), `${instance}.log`), "a", LOG_MODE), undefined);
}

/**
 * Under root, gives the machine the visitors' address before a program with `[cell.ports]` starts. The unit of
 * `cell setup` does that for a normal user, and an image has the address in its own network.
 */
function routeVisitorsOf(sha256: string): void {
  if (process.platform !== "linux" || effectiveUserId() !== 0) return;
  const { ports, image } = programSettings(packageManifest(sha256));
  if (ports !== undefined && image === undefined) addVisitorRoute();
}
