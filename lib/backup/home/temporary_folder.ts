import { mkdirSync } from "node:fs";
import { removeTree } from "../../data/changes/mod.ts";

/**
 * Removes the folder when stdin closes, as it does when the parent exits. Ignores signals, which are meant for the
 * parent.
 */
const SCRIPT = `trap "" HUP INT TERM; read -r line; rm -rf -- "$1" || chmod -R u+rwX "$1"; exec rm -rf -- "$1"`;

/**
 * A new folder that is removed on disposal, or however this process ends. A separate process removes it, because no
 * signal handler runs during a long synchronous copy or on SIGKILL.
 */
export class TemporaryFolder implements AsyncDisposable {
  readonly path: string;
  readonly #remover: Bun.Subprocess<"pipe", "ignore", "ignore"> | undefined;

  /** Creates a folder whose path begins with `prefix`. Throws the system's error on failure. */
  constructor(prefix: string) {
    // The name is unique, so the remover can safely start before the folder exists.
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
    await removeTree(this.path);
  }
}

/**
 * Starts the process that removes `path`. Returns undefined without a shell; the next backup or restore then cleans up.
 */
function startRemover(path: string): Bun.Subprocess<"pipe", "ignore", "ignore"> | undefined {
  try {
    // A signal to all processes of the terminal may come before the shell ignores it, so it gets a session of its own.
    return Bun.spawn(["sh", "-c", SCRIPT, "sh", path], { stdio: ["pipe", "ignore", "ignore"], detached: true });
  } catch {
    return undefined;
  }
}
