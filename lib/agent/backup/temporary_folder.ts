import { mkdirSync, rmSync } from "node:fs";

/** Waits until its input ends, as it does with the process that holds the other end. Signals are for that process. */
const SCRIPT = `trap "" HUP INT TERM; read -r line; exec rm -rf -- "$1"`;

/**
 * A new folder, which is removed when it is disposed of, or when this process ends in any way. A process of its own does that: a
 * backup may copy one file for minutes, in which no handler of a signal is called, and nothing is called before SIGKILL.
 */
export class TemporaryFolder implements AsyncDisposable {
  readonly path: string;
  readonly #remover: Bun.Subprocess<"pipe", "ignore", "ignore"> | undefined;

  /** Its path begins with `prefix`. Throws the system's error where no folder can be made. */
  constructor(prefix: string) {
    // Nobody else has this name, so the remover can begin first: the folder is never without it.
    this.path = prefix + crypto.randomUUID();
    this.#remover = startRemover(this.path);
    try {
      mkdirSync(this.path, { mode: 0o700 });
    } catch (error) {
      void this.#remover?.stdin.end();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#remover?.stdin.end();
    await this.#remover?.exited;
    rmSync(this.path, { recursive: true, force: true });
  }
}

/** Undefined on a machine without a shell: there the next attempt removes what an interrupted one has left. */
function startRemover(path: string): Bun.Subprocess<"pipe", "ignore", "ignore"> | undefined {
  try {
    // A signal to all processes of the terminal may come before the shell ignores it, so it gets a session of its own.
    return Bun.spawn(["sh", "-c", SCRIPT, "sh", path], { stdio: ["pipe", "ignore", "ignore"], detached: true });
  } catch {
    return undefined;
  }
}
