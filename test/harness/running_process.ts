import { closeSync, fstatSync, readSync } from "node:fs";
import { anonymousFile } from "../../lib/host/sys/mod.ts";
import { until, WAIT_MS_MAX } from "./until.ts";

/** Where and with what a process of a test runs. */
export interface RunningOptions {
  cwd: string;
  env: Record<string, string>;
  stdin?: string | undefined;
}

/**
 * A process that a test left running, with what it has printed so far.
 *
 * It prints into files. From a pipe the runner (Bun 1.4.5) may read nothing any more: `expect(promise).rejects` and `.resolves` run
 * the event loop until the promise is settled, and when they are called by what an event set off, the events that came with
 * that one are forgotten. Those of sockets come again; a pipe is asked for one event at a time. Tests that run beside each other do
 * that to each other. The files have no names, so a test that is cut off leaves none.
 */
export class Running {
  readonly #child: Bun.Subprocess;
  readonly #files = { stdout: anonymousFile(""), stderr: anonymousFile("") };
  /** What it had printed when it had ended. */
  #printed: { readonly stdout: string; readonly stderr: string } | undefined;

  constructor(command: string[], { cwd, env, stdin }: RunningOptions) {
    this.#child = Bun.spawn(command, {
      cwd,
      env,
      stdin: stdin === undefined ? "ignore" : new Blob([stdin]),
      ...this.#files,
    });
  }

  get pid(): number {
    return this.#child.pid;
  }

  get stdout(): string {
    return this.#printed?.stdout ?? textOf(this.#files.stdout);
  }

  get stderr(): string {
    return this.#printed?.stderr ?? textOf(this.#files.stderr);
  }

  /** The exit code once the process has ended; 128 + n after signal n. */
  async exited(): Promise<number> {
    const code = await this.#child.exited;
    if (this.#printed === undefined) {
      this.#printed = { stdout: this.stdout, stderr: this.stderr };
      for (const fd of Object.values(this.#files)) closeSync(fd);
    }
    return code;
  }

  /** Resolves when the service says that it is ready. */
  async serving(): Promise<void> {
    // Not only "ready": a name that is taken is "already" served.
    await this.until(() => this.stderr.includes(" is ready"), "the service to be ready");
  }

  /** Resolves when `condition` holds. Throws when the process ends before. */
  async until(condition: () => boolean, what: string, waitMs = WAIT_MS_MAX): Promise<void> {
    const isOver = () => {
      const { exitCode, signalCode } = this.#child;
      const hasEnded = exitCode !== null || signalCode !== null;
      if (condition()) return true;
      if (hasEnded) throw new Error(`waited for ${what}, but the process ended with ${exitCode}:\n${this.#output()}`);
      return false;
    };
    await until(isOver, () => `${what}:\n${this.#output()}`, waitMs);
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  /** Ends the process, however it feels about that. */
  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.exited();
  }

  #output(): string {
    return `--- stdout\n${this.stdout}\n--- stderr\n${this.stderr}`;
  }
}

/** All of a file, whose position is where the process goes on to write. */
function textOf(fd: number): string {
  const bytes = Buffer.alloc(fstatSync(fd).size);
  return bytes.toString("utf8", 0, readSync(fd, bytes, 0, bytes.length, 0));
}
