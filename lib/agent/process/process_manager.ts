import { closeSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DELAYED_START_VARIABLE } from "../../service/agent_api/mod.ts";
import { orElse, toCellError } from "../../base/mod.ts";
import {
  type Launch,
  removeSandbox,
  type SandboxPlan,
  type StoredSandbox,
  storedSandboxes,
} from "../../host/sandbox/mod.ts";
import { dataDirectory, formatInstanceId, logsDirectory, runDirectory } from "../../host/home/mod.ts";
import { withLowPorts } from "../../host/sys/mod.ts";
import { roleOf } from "../../project/package/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { ExitStatus, InstanceId } from "../core/mod.ts";
import type { ReleaseMarks } from "../state/mod.ts";
import { waitForAdoptedExit } from "./adopted_worker_exit.ts";
import { workerEnvironment } from "./worker_environment.ts";
import { InProcessRoles } from "./in_process_roles.ts";
import { ownPlaces, type ReleaseSandboxes } from "./release_sandboxes.ts";
import { WorkerProcesses } from "./worker_processes.ts";
import { prepareStage } from "./release_stage.ts";

/** The one role that inherits the right to open ports below 1024. Its worker runs no code of a package. */
const LOW_PORTS_ROLE = "gateway";
const LOG_MODE = 0o600;
/** Of 1000, which stands for all of the memory. */
const EXPENDABLE = "500";

/** What a worker is to run. */
export interface WorkerCode {
  readonly release: number;
  /** SHA-256 of the package. */
  readonly package: string;
  /** What the service was deployed with. */
  readonly env: { readonly [name: string]: string };
  readonly marks: ReleaseMarks;
  /** It asks the agent before it runs any of this. */
  readonly isHeld: boolean;
}

/** How workers are run. */
export interface ProcessManagerOptions {
  /** SERVICE, NUMBER, RELEASE and the package's SHA-256 are appended. */
  readonly workerCommand: readonly string[];
  /** @default none: workers run bare */
  readonly sandboxes?: ReleaseSandboxes | undefined;
  /** Roles that are played in this process. @default none: every instance is a worker */
  readonly inProcessRoles?: readonly RoleEntry[];
  log(line: string): void;
  /** A worker has ended, and so has everything in its process group. */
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
    const { inProcessRoles = [], log, onExit } = options;
    this.inProcessRoles = new InProcessRoles({
      roles: inProcessRoles,
      log,
      onExit: (id, status) => onExit(id, process.pid, status),
    });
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

  /** The processes that are waited for one by one. */
  launcherPids(): Set<number> {
    return new Set(this.#workers.values().map(({ launcher }) => launcher.pid));
  }

  /** Starts a worker; returns its pid, or that of its launcher until `meet`. Throws what keeps it from being started. */
  spawn(id: InstanceId, code: WorkerCode): number {
    if (this.inProcessRoles.admit(id, code)) return process.pid;
    const { sandboxes } = this.options;
    const chosen = sandboxes?.choose(code);
    const plan = chosen && sandboxes!.prepare(id, code, chosen);
    try {
      const start = (): WorkerProcesses => this.#start(id, code, plan);
      const started = plan === undefined && roleOf(code.package) === LOW_PORTS_ROLE ? withLowPorts(start) : start();
      this.#workers.set(formatInstanceId(id), started);
      this.#attempt(`recording the sandbox of ${formatInstanceId(id)}`, () => started.store());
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
    void waitForAdoptedExit(found.launcher, pid, join(runDirectory(), `${instance}.sock`)).then((status) =>
      this.#onExit(found, status)
    );
  }

  /** The instance, if `pid` is its sandboxed worker. From now on `pidOf` gives that pid. */
  identifyWorker(id: InstanceId, pid: number): Pick<WorkerProcesses, "claimNameFor"> | undefined {
    const started = this.#workerOf(id);
    if (started?.isConfined !== true || !started.meet(pid)) return undefined;
    // The launcher may have forked before it got the value.
    makeExpendable(pid);
    return started;
  }

  /** A worker serves: callers may find it. */
  showSocket(id: InstanceId): void {
    this.#workerOf(id)?.showSocket();
  }

  /** Looks after the log of a sandboxed worker. */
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
    const own = { ...ownPlaces(id.service, plan), ...code.env, ...prepareStage(id.service, code.package) };
    const worker: Launch = {
      command: [...this.options.workerCommand, id.service, String(id.number), String(code.release), code.package],
      env: workerEnvironment(instance, own, code.isHeld ? { [DELAYED_START_VARIABLE]: "1" } : {}),
      files: [],
      folder: cwd,
    };
    const { command, env, files } = plan === undefined ? worker : this.options.sandboxes!.wrap(plan, worker);
    const log = openLog(instance);
    try {
      const spawn = (limited: { cgroup?: string }): Bun.Subprocess =>
        Bun.spawn([...command], {
          ...limited,
          cwd,
          env,
          stdio: ["ignore", log ?? "ignore", log ?? "ignore", ...files],
          detached: true,
          onExit: (ended, code) => void this.#onExit(started, { code, signal: signalName(ended.signalCode) }),
        });
      const child = plan === undefined ? spawn({}) : this.options.sandboxes!.limiter.start(plan, spawn);
      makeExpendable(child.pid);
      const started = WorkerProcesses.started(id, child.pid, plan, code.package);
      return started;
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
    this.#attempt(`removing the sandbox of ${instance}`, () => ended.removeFiles());
    const own = ended.statusOf(status);
    const overLimit = this.options.sandboxes?.limiter.end(instance, own.signal === "SIGKILL");
    this.options.onExit(ended.id, ended.pid, { ...own, ...overLimit !== undefined && { overLimit } });
  }

  #attempt(what: string, work: () => void): void {
    try {
      work();
    } catch (error) {
      this.options.log(`error: ${what}: ${toCellError(error).message}`);
    }
  }
}

/** The runtime has no name for some of them. */
function signalName(signal: NodeJS.Signals | number | null): string | null {
  return typeof signal === "number" ? `signal ${signal}` : signal;
}

/**
 * When memory is short, the kernel ends the largest process, weighed with this. The agent is larger than most workers, and
 * without it nobody starts the others again. What a worker starts is as expendable as the worker.
 */
export function makeExpendable(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/oom_score_adj`, EXPENDABLE);
  } catch {
    // It has ended already, or this is another system. Linux lets every user raise it.
  }
}

/** A disk that takes no file loses lines; it must not keep a service from running. */
function openLog(instance: string): number | undefined {
  return orElse(() => openSync(join(logsDirectory(), `${instance}.log`), "a", LOG_MODE), undefined);
}
