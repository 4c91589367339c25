import { basename } from "node:path";
import { CellError, errorCode, holdsWithin, MS, SECOND, succeeds } from "../../base/mod.ts";
import type { Launch } from "../../host/sandbox/mod.ts";
import type { ProcessEntry, ProcessTree, TreeWatcher } from "../../host/sys/mod.ts";
import type { Container } from "../../image/container/mod.ts";
import { findProgram, localLaunch } from "./command_line.ts";
import { spawnProgram } from "./spawn_program.ts";

const POLL_MS = 20 * MS;
/**
 * How long to wait after SIGKILL. A process that is still there is blocked in the kernel, and the agent keeps waiting
 * for it.
 */
const KILLED_MS_MAX = 1 * SECOND;

/** How long the program gets to clean up when this process exits without `stop`, as after a failed start. */
const EXIT_WAIT_MS = 700 * MS;

/** How a child is started. */
export interface ChildOptions {
  /** The command, with its placeholders already replaced. */
  readonly command: readonly string[];
  readonly stopSignal: NodeJS.Signals;
  readonly filesFolder: string;
  readonly workingFolder: string;
  readonly watcher: TreeWatcher;
  readonly tree: Pick<ProcessTree, "descendants" | "kill">;
  readonly container?: Container | undefined;
  /** Intercepts the writes of a program with `open_files`. */
  readonly interceptor?: { wrap(launch: Launch): Launch; isRecovering(): boolean } | undefined;
  /** Returns the text to append to a failure of the program, by its output so far; may be empty. */
  readonly failureAdvice?: () => string;
  /** Variables beside those of this process. */
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * The child process that runs a service's `command`. It has its own session, so that its process group can be signalled
 * without signalling this process.
 */
export class ChildProgram {
  /** Resolves to a description of the program's exit. */
  readonly ended: Promise<string>;
  readonly #name: string;
  readonly #process: Bun.Subprocess;
  #wasAsked = false;
  /** The processes of a container that got the stop signal. They are not in bubblewrap's group. */
  #signalled: readonly number[] = [];
  readonly #onExit = (): void => this.#stopAtExit();

  /** Starts the program. Throws FAILED_PRECONDITION if that fails. */
  constructor(private readonly options: ChildOptions) {
    const { command, command: [word = "", ...args], filesFolder, workingFolder, watcher, container, env = {} } =
      options;
    this.#name = basename(word);
    const launch = container?.launch(command, env) ??
      localLaunch([findProgram(word, filesFolder), ...args], filesFolder, workingFolder, env);
    try {
      this.#process = spawnProgram(options.interceptor?.wrap(launch) ?? launch, "ignore");
    } catch (error) {
      throw new CellError("FAILED_PRECONDITION", `the program ${word} cannot be started: ${spawnProblem(error)}`);
    }
    watcher.addGroup(this.#process.pid);
    this.ended = this.#process.exited.then(() => this.#describeEnd());
    process.prependListener("exit", this.#onExit);
  }

  get wasAskedToStop(): boolean {
    return this.#wasAsked;
  }

  get hasSucceeded(): boolean {
    return this.#process.exitCode === 0;
  }

  /** The exit code, if the program has exited with 1 to 127. Higher codes stand for signals. */
  get failureCode(): number | undefined {
    const { exitCode } = this.#process;
    return exitCode !== null && exitCode > 0 && exitCode < 128 ? exitCode : undefined;
  }

  /** Advice for a program that exited during its start; may be empty. */
  get advice(): string {
    return this.#process.exitCode === 0 ? ". A service has to keep running, and to stay in the foreground" : "";
  }

  /** Sends `stop_signal` to its process group, since a shell or npm may stand in front of the server. Does so only once. */
  askToStop(): void {
    if (this.#wasAsked) return;
    this.#wasAsked = true;
    const { container, tree, stopSignal } = this.options;
    if (container === undefined) succeeds(() => process.kill(-this.#process.pid, stopSignal));
    else this.#signalled = container.signal(subtree(tree.descendants(), this.#process.pid), stopSignal, "program");
  }

  /**
   * Asks the program to stop, and kills its process tree once its group has exited or `timeoutMs` has passed. Returns
   * false on timeout.
   */
  async stop(timeoutMs: number): Promise<boolean> {
    const { pid } = this.#process;
    this.askToStop();
    const isOver = (): boolean =>
      (this.#process.exitCode ?? this.#process.signalCode) !== null && !this.#isGroupAlive();
    const hasEnded = await holdsWithin(timeoutMs, isOver);
    if (!hasEnded) succeeds(() => process.kill(-pid, "SIGKILL"));
    await holdsWithin(KILLED_MS_MAX, () => this.options.tree.kill());
    this.options.watcher.removeGroup(pid);
    process.off("exit", this.#onExit);
    return hasEnded;
  }

  /**
   * Gives the program a moment to stop when this process exits. A database that is killed during setup leaves
   * incomplete files.
   */
  #stopAtExit(): void {
    if (this.#wasAsked || !this.#isGroupAlive()) return;
    this.askToStop();
    const endsAtMs = performance.now() + EXIT_WAIT_MS;
    while (this.#isGroupAlive() && performance.now() < endsAtMs) Bun.sleepSync(POLL_MS);
  }

  /** On Linux this checks the process tree, which excludes zombies. */
  #isGroupAlive(): boolean {
    const { pid } = this.#process;
    if (process.platform !== "linux") return succeeds(() => process.kill(-pid, 0));
    return this.options.tree.descendants().some((one) => one.group === pid || this.#signalled.includes(one.pid));
  }

  #describeEnd(): string {
    const { exitCode, signalCode } = this.#process;
    const how = signalCode === null ? `exited with code ${exitCode}` : `was killed by ${signalCode}`;
    return `the program ${this.#name} ${how}`;
  }
}

/** The process `root` and those below it. The others belong to other containers of the instance. */
function subtree(processes: readonly ProcessEntry[], root: number): ProcessEntry[] {
  const found = new Set(processes.filter(({ pid }) => pid === root));
  for (const { pid } of found) for (const one of processes) if (one.parent === pid) found.add(one);
  return [...found];
}

/** Why a program that was found could not be started. */
export function spawnProblem(error: unknown): string {
  if (error instanceof CellError) return error.message;
  const code = errorCode(error);
  if (code === "ENOENT") return "this machine lacks the interpreter in its first line, or its dynamic loader";
  if (code === "ENOEXEC") return "it is a binary for another system, or a script without #! in its first line";
  return code ?? String(error);
}
