import { Database } from "bun:sqlite";
import { expect } from "bun:test";
import { readFileSync } from "node:fs";

/** A connection in a process of its own. In the test's process, the capture's descriptors would drop its locks. */
export class SqlProcess implements AsyncDisposable {
  readonly #child: Bun.Subprocess;
  #onAnswer: (answer: unknown) => void = () => {};

  constructor(path: string) {
    this.#child = Bun.spawn([process.execPath, import.meta.path, path], { ipc: (answer) => this.#onAnswer(answer) });
  }

  /** Whether a file lease blocks the process. */
  get waitsForLease(): boolean {
    return new RegExp(`BREAKER +\\w+ +${this.#child.pid} `).test(readFileSync("/proc/locks", "utf8"));
  }

  /** Runs each text, and expects no error. After "close" the next one opens the database again. */
  async run(...texts: string[]): Promise<void> {
    this.#child.send(texts);
    expect(await new Promise((resolve) => this.#onAnswer = resolve)).toBe("ok");
  }

  /** Ends it like a crash. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#child.exited;
  }
}

if (import.meta.main) {
  let database: Database | undefined;
  process.on("message", (texts: string[]) => {
    try {
      for (const text of texts) {
        if (text === "close") database = void database?.close();
        else (database ??= new Database(process.argv[2])).run(text);
      }
      process.send!("ok");
    } catch (error) {
      process.send!(String(error));
    }
  });
}
