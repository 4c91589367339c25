import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Program } from "./driver_interface.ts";
import { waitWithTimeout } from "./wait_with_timeout.ts";

/** A command of `../README.md`. */
export type Command = { readonly do: string } & Readonly<Record<string, string | number | undefined>>;

/** A CellError as a program reports it. */
export interface Failure {
  readonly code: string;
  readonly message: string;
  readonly retryable: boolean;
  /** MessagePack in hex. */
  readonly data?: string;
}

/** A program's answer to a command. */
export interface Answer {
  readonly ok?: unknown;
  readonly error?: Failure;
}

/** The running program of a language. */
export class ClientProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #closed: Promise<unknown>;
  #stderr = "";

  constructor({ command, env }: Program, home: string) {
    this.#child = spawn(command[0]!, command.slice(1), { env: { ...process.env, ...env, CELL_HOME: home } });
    this.#closed = once(this.#child, "close").catch((error) => this.#stderr += error);
    this.#child.stdin.on("error", () => {});
    this.#child.stderr.on("data", (chunk) => this.#stderr += chunk);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** Sends a command, and resolves with its answer. */
  ask(command: Command): Promise<Answer> {
    const answer = this.#ask(JSON.stringify(command));
    // A case may fail for another reason before it looks at the answer.
    answer.catch(() => {});
    return answer;
  }

  async #ask(line: string): Promise<Answer> {
    this.#child.stdin.write(`${line}\n`);
    const { done, value } = await waitWithTimeout(this.#lines.next(), `the answer to ${line.slice(0, 200)}`);
    if (!done) return JSON.parse(value) as Answer;
    await this.#closed;
    throw new Error(`the program ended at ${line.slice(0, 200)}\n${this.#stderr}`);
  }

  /** Sends a command that must succeed, and resolves with its value. */
  async do(command: Command): Promise<unknown> {
    return valueOf(await this.ask(command));
  }

  /** Ends the program's input. Throws unless it exits with 0 and has written nothing to stderr. */
  async end(): Promise<void> {
    this.#child.stdin.end();
    await waitWithTimeout(this.#closed, "the program to exit");
    if (this.#child.exitCode === 0 && this.#stderr === "") return;
    throw new Error(`the program exited with ${this.#child.exitCode}\n${this.#stderr}`);
  }

  /** Ends the program at once. Resolves with what it wrote to stderr. */
  async kill(): Promise<string> {
    this.#child.kill("SIGKILL");
    await this.#closed;
    return this.#stderr;
  }
}

/** The value of an answer that must be no error. */
export function valueOf({ ok, error }: Answer): unknown {
  if (error !== undefined) throw new Error(`expected a result, found ${error.code}: ${error.message}`);
  return ok;
}

/** The error of an answer that must have this code, and these words in its message. */
export function failureOf({ ok, error }: Answer, code: string, words = ""): Failure {
  if (error?.code === code && error.message.includes(words)) return error;
  const found = error === undefined ? JSON.stringify(ok)?.slice(0, 200) : `${error.code}: ${error.message}`;
  throw new Error(`expected ${code}${words === "" ? "" : ` with "${words}"`}, found ${found}`);
}
