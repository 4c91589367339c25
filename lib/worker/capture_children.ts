import { readlinkSync } from "node:fs";
import { orElse } from "../base/mod.ts";
import { ChildOutput, type LogFile } from "../host/logs/mod.ts";
import { TreeWatcher } from "../host/sys/mod.ts";

interface SpawnOptions {
  readonly stdio?: readonly unknown[];
  readonly stdout?: unknown;
  readonly stderr?: unknown;
}

/**
 * The child processes of a worker. What they print to its standard streams passes through pipes into the log, and a watcher ends
 * the worker's process group with the worker. Pipes and watcher are made for the first child.
 */
export class WorkerChildren {
  /**
   * Whether to start the process that kills the children when the worker dies. False if the sandbox's process limit has
   * no allowance for it.
   */
  isWatched = true;
  #outputs: { readonly stdout: ChildOutput; readonly stderr: ChildOutput } | undefined;
  #watcher: TreeWatcher | undefined;
  #isPreparing = false;

  /**
   * Wraps `Bun.spawn`, which `node:child_process` also calls. Synchronous spawns are left alone, since a full pipe
   * would block them forever. They write to the log's `OutputGuard`.
   */
  constructor(private readonly log: LogFile) {
    const target = Bun as unknown as { spawn: (...args: unknown[]) => unknown };
    const { spawn } = target;
    target.spawn = (first, second) => {
      if (this.#isPreparing) return spawn(first, second);
      if (this.isWatched) this.watcher();
      return Array.isArray(first) ? spawn(first, this.#piped(second ?? {})) : spawn(this.#piped(first ?? {}), second);
    };
  }

  /** Calls `onLines` with the output of the worker and its children, after it is logged. */
  watchLines(onLines: (text: string) => void): void {
    const earlier = this.log.afterLines;
    this.log.afterLines = (text): void => {
      earlier?.(text);
      onLines(text);
    };
  }

  /** Returns the process that kills the worker's children when the worker dies, and starts it if necessary. */
  watcher(): TreeWatcher {
    if (this.#watcher !== undefined) return this.#watcher;
    const { stdout, stderr } = this.#pipes();
    this.#isPreparing = true;
    this.#watcher = new TreeWatcher([stdout.pipe.readFd, stderr.pipe.readFd]);
    this.#isPreparing = false;
    // Use the pid inside the namespace. `process.pid` holds the pid outside it.
    this.#watcher.addGroup(orElse(() => Number(readlinkSync("/proc/self")), process.pid));
    return this.#watcher;
  }

  /** Logs all that the children have written. */
  flush(): void {
    for (const output of Object.values(this.#outputs ?? {})) output.flush();
  }

  /** From now on the pipes do not keep the worker alive. */
  unref(): void {
    for (const output of Object.values(this.#outputs ?? {})) output.unref();
  }

  #pipes(): { readonly stdout: ChildOutput; readonly stderr: ChildOutput } {
    if (this.#outputs !== undefined) return this.#outputs;
    const output = (stream: "stdout" | "stderr") =>
      new ChildOutput(this.log, stream, (text) => this.log.afterLines?.(text));
    const stdout = output("stdout");
    const stderr = output("stderr");
    this.log.beforeLine = () => (stdout.catchUp(), stderr.catchUp());
    return this.#outputs = { stdout, stderr };
  }

  /** The same options with the pipes in place of the worker's streams. The runtime inherits standard error by default. */
  #piped(options: SpawnOptions): SpawnOptions {
    const pipeFor = (given: unknown, inherited: number): unknown => {
      const fd = given === "inherit" ? inherited : given === Bun.stdout ? 1 : given === Bun.stderr ? 2 : given;
      return fd === 1 || fd === 2 ? this.#pipes()[fd === 1 ? "stdout" : "stderr"].pipe.writeFd : given;
    };
    const { stdio, stdout, stderr = "inherit" } = options;
    if (!Array.isArray(stdio)) return { ...options, stdout: pipeFor(stdout, 1), stderr: pipeFor(stderr, 2) };
    const [input, output, errors = "inherit", ...more] = stdio;
    return { ...options, stdio: [input, pipeFor(output, 1), pipeFor(errors, 2), ...more] };
  }
}
