import { closeSync } from "node:fs";
import { join } from "node:path";
import { CellError, SECOND, succeeds } from "../../base/mod.ts";
import { dataDirectory, formatInstanceId } from "../../host/home/mod.ts";
import {
  canEnterSandboxes,
  type Launch,
  makeOwnFolder,
  removeSandbox,
  type SandboxPlan,
  storeSandbox,
} from "../../host/sandbox/mod.ts";
import { identityOf, pauseAfter, PolledPipe } from "../../host/sys/mod.ts";
import { dataSettings, packageManifest } from "../../package/mod.ts";
import type { ExecControl } from "../../service/agent_api/mod.ts";
import type { InstanceId } from "../core/mod.ts";
import {
  findInstance,
  killGroup,
  lowerPriority,
  makeExpendable,
  type ReleaseSandboxes,
  releaseVariables,
  type RunningInstance,
  workerEnvironment,
} from "../process/mod.ts";
import type { ReleaseCode } from "../../state/mod.ts";
import { type CallFilters, ioUringAdvice } from "../../worker/mod.ts";
import { createControlFile, TASK_VARIABLE, type TaskOrder } from "./control_file.ts";

/**
 * How long a task may take to stop when asked. After that, the agent kills its command and the worker process that runs
 * it.
 */
const STOP_MS_MAX = 5 * SECOND;
/** The exit code after SIGKILL. */
export const KILLED = 137;

/** The command of a task. */
export interface TaskCommand
  extends Pick<TaskOrder, "command" | "terminal" | "isBeforeRelease" | "hasOwnFolder" | "hasOpenFiles"> {
  /** See `ExecApi.execInside`. */
  readonly isInside?: boolean;
}

/** The command and sandboxes with which the process of a task is started. */
export interface TaskLauncher {
  /** The worker command, which calls `runTask` if `--task` is appended. */
  readonly workerCommand: readonly string[];
  readonly sandboxes: ReleaseSandboxes | undefined;
}

/**
 * The agent's handle on one running `cell exec` or `before_release` command. Disposing of it stops the command and
 * closes its pipes.
 */
export class Task implements AsyncDisposable {
  readonly pid: number;
  readonly stdin: PolledPipe;
  readonly hasTerminal: boolean;
  /** The instance in which the command runs, and with which it ends. */
  readonly instance: RunningInstance | undefined;
  /** The instance or service that no failed check restarts meanwhile. */
  readonly spares: string | undefined;
  /** Resolves to the exit code, when the sandbox is gone. */
  readonly ended: Promise<number>;
  /** Why the agent has stopped the task, as a phrase that follows "the command". */
  stopReason: string | undefined;
  readonly #outputs: { readonly stdout: PolledPipe; readonly stderr: PolledPipe };
  readonly #control: ReturnType<typeof createControlFile>;
  readonly #filters: CallFilters;
  readonly #kill: () => void;
  #isOver = false;

  /**
   * Starts the worker process that runs the task's command, or throws. The caller must pass all of the service's
   * variables in `code.env`.
   */
  constructor(readonly id: InstanceId, code: ReleaseCode, asked: TaskCommand, launcher: TaskLauncher) {
    const { sandboxes, workerCommand } = launcher;
    const { service } = id;
    const instance = formatInstanceId(id);
    const cwd = dataDirectory(id.service);
    using undo = new DisposableStack();
    using childFds = new DisposableStack();
    const chosen = sandboxes?.choose(code);
    const plan = chosen && sandboxes!.prepare(id, code, chosen, asked.command);
    const folder = undo.adopt(plan?.ownFolder ?? makeOwnFolder(), removeSandbox);
    this.instance = instanceToEnter(id.service, plan, code, asked);
    this.spares = asked.isBeforeRelease ? undefined : this.instance?.name ?? service;
    if (plan !== undefined) assertSeesInstance(service, plan, code);
    this.#filters = {
      isSandboxed: plan !== undefined && plan.level !== "none",
      hasOpenFiles: dataSettings(packageManifest(code.package))?.openFiles === true,
    };
    const controlFile = join(folder, "control");
    this.#control = undo.use(createControlFile(controlFile));
    // A strict Landlock sandbox gets no terminal, because Landlock could only allow all of the user's terminals at
    // once.
    this.hasTerminal = asked.terminal !== undefined && !(plan?.level === "landlock" && plan.view === "own");
    const terminal = this.hasTerminal ? asked.terminal : undefined;
    const order: TaskOrder = { ...asked, terminal, service, package: code.package, controlFile };
    const own = releaseVariables(service, plan, code);
    const runner: Launch = {
      command: [...workerCommand, "--task"],
      env: workerEnvironment(instance, own, { [TASK_VARIABLE]: JSON.stringify(order) }),
      files: [],
      folder: cwd,
    };
    const { command, env, files } = plan === undefined
      ? runner
      : this.instance === undefined
      ? sandboxes!.wrap(plan, runner, code, "task")
      : sandboxes!.enter(this.instance, plan, runner, code);
    for (const fd of files) childFds.adopt(fd, closeSync);
    const pipe = (direction: "to child" | "from child"): PolledPipe =>
      childFds.adopt(undo.use(new PolledPipe(direction)), ({ childFd }) => closeSync(childFd));
    const stdin = pipe("to child");
    const stdout = pipe("from child");
    const stderr = pipe("from child");
    const spawn = (limited: { cgroup?: string }): Bun.Subprocess =>
      Bun.spawn([...command], {
        ...limited,
        cwd,
        env,
        stdio: [stdin.childFd, stdout.childFd, stderr.childFd, ...files],
        detached: true,
      });
    const child = plan === undefined ? spawn({}) : sandboxes!.limiter.start(plan, spawn);
    this.pid = child.pid;
    const identity = identityOf(child.pid);
    this.#kill = () => killGroup(identity);
    undo.defer(() => (this.#kill(), void sandboxes?.limiter.end(instance, false)));
    lowerPriority(child.pid);
    makeExpendable(child.pid);
    if (plan !== undefined) storeSandbox({ plan, launcher: identity, spares: this.spares });
    undo.move();
    this.stdin = stdin;
    this.#outputs = { stdout, stderr };
    this.ended = child.exited.then((exitCode) => {
      this.#isOver = true;
      this.#kill();
      this.#control[Symbol.dispose]();
      const overLimit = sandboxes?.limiter.end(instance, exitCode === KILLED);
      if (overLimit !== undefined) this.stopReason ??= `was ended: ${overLimit}`;
      // Ignore a failure to remove the sandbox's folder. The next agent removes or reports it.
      succeeds(() => removeSandbox(folder));
      return exitCode;
    });
  }

  /** Yields the command's output, and any advice on its failure. Throws ABORTED at the end if the agent has stopped the command. */
  async *output(): AsyncGenerator<{ kind: "stdout" | "stderr"; bytes: Uint8Array }, void, void> {
    let advice: string | undefined;
    for (let idlePolls = 0;;) {
      const wasOver = this.#isOver;
      const pieces = (["stdout", "stderr"] as const).flatMap((kind) => {
        const bytes = this.#outputs[kind].read();
        return bytes === undefined ? [] : [{ kind, bytes }];
      });
      if (pieces.length === 0 && wasOver) break;
      const errors = pieces.find(({ kind }) => kind === "stderr");
      if (errors !== undefined) advice ??= ioUringAdvice(Buffer.from(errors.bytes).toString("latin1"), this.#filters);
      yield* pieces;
      if (pieces.length > 0) idlePolls = 0;
      await (pieces.length > 0 ? new Promise(setImmediate) : pauseAfter(idlePolls++));
    }
    if (this.stopReason !== undefined) throw new CellError("ABORTED", `the command ${this.stopReason}`);
    if (advice !== undefined && await this.ended !== 0) {
      yield { kind: "stderr", bytes: Buffer.from(`cell: ${advice}\n`) };
    }
  }

  control(control: ExecControl): void {
    if (!this.#isOver) this.#control.send(control);
  }

  /** Sends `signal` to the command, and kills it if that is not enough. */
  stop(reason: string, signal: "SIGTERM" | "SIGHUP" | "SIGKILL" = "SIGTERM"): void {
    if (this.#isOver) return;
    if (!succeeds(() => this.control({ signal }))) this.#kill();
    if (this.stopReason === undefined) setTimeout(() => this.#isOver || this.#kill(), STOP_MS_MAX).unref();
    this.stopReason ??= reason;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.stopReason === undefined) this.stop("has lost its caller", "SIGHUP");
    await this.ended;
    for (const pipe of [this.stdin, ...Object.values(this.#outputs)]) pipe[Symbol.dispose]();
  }
}

/** Returns the instance in which a command runs, if any. Throws FAILED_PRECONDITION if it asks for one in vain. */
function instanceToEnter(
  service: string,
  plan: SandboxPlan | undefined,
  code: ReleaseCode,
  { isInside, isBeforeRelease }: TaskCommand,
): RunningInstance | undefined {
  // The ports and sockets of an image exist nowhere else.
  const prefersInside = plan?.container !== undefined && !isBeforeRelease && canEnterSandboxes();
  const instance = plan !== undefined && (isInside || prefersInside) ? findInstance(plan, code.package) : undefined;
  if (instance !== undefined || !isInside) return instance;
  throw new CellError(
    "FAILED_PRECONDITION",
    `no instance of ${service} runs on this node. Start it with cell restart ${service}, or leave out --inside`,
  );
}

/** A database server that cannot see the running one takes its lock file for stale, and destroys the data. */
function assertSeesInstance(service: string, plan: SandboxPlan, code: ReleaseCode): void {
  if (plan.level !== "bubblewrap" || plan.view !== "own" || canEnterSandboxes()) return;
  if (findInstance(plan, code.package) === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `this node lacks nsenter, so a command cannot run safely beside the instance of ${service}. ` +
      `Install util-linux, or run cell stop ${service} first`,
  );
}
