import { fchmodSync, readSync } from "node:fs";
import { KIB, MS, succeeds } from "../../base/mod.ts";
import { enlargePipe, isReadableWithin, makePipe, type Pipe } from "../sys/mod.ts";
import type { LogFile } from "./log_file.ts";
import { LINE_BYTES_MAX } from "./log_line.ts";

/**
 * The capacity of the pipe, and the size of one read. A child can write this much while the worker's event loop is
 * blocked.
 */
const PIPE_BYTES = 256 * KIB;
const POLL_MS = 10 * MS;

/** A pipe for one output stream of child processes. Each line goes into the log with the time at which it has ended. */
export class ChildOutput {
  readonly pipe: Pipe = makePipe();
  readonly #reader = Bun.file(this.pipe.readFd).stream().getReader();
  readonly #decoder = new TextDecoder();
  #partial = "";

  constructor(
    private readonly log: LogFile,
    private readonly stream: "stdout" | "stderr",
    private readonly onLines?: (text: string) => void,
  ) {
    // A child may switch users and then open /dev/stdout. The mode is safe, because the pipe has no other path.
    succeeds(() => fchmodSync(this.pipe.writeFd, 0o622));
    enlargePipe(this.pipe, PIPE_BYTES);
    void this.#follow();
  }

  /** Logs the whole lines that wait in the pipe. */
  catchUp(): void {
    if (!isReadableWithin(this.pipe.readFd, 0)) return;
    const bytes = Buffer.allocUnsafe(PIPE_BYTES);
    this.#take(bytes.subarray(0, readSync(this.pipe.readFd, bytes)));
  }

  /** Logs all pending output of the children, including an unfinished line. */
  flush(): void {
    this.catchUp();
    const text = this.#partial;
    this.#partial = "";
    if (text !== "") this.log.childLine(this.stream, text);
  }

  /** From now on the pipe does not keep this process alive. */
  unref(): void {
    void this.#reader.cancel();
    setInterval(() => this.catchUp(), POLL_MS).unref();
  }

  async #follow(): Promise<void> {
    for (let read = await this.#reader.read(); !read.done; read = await this.#reader.read()) this.#take(read.value);
  }

  #take(bytes: Uint8Array): void {
    const text = this.#partial + this.#decoder.decode(bytes, { stream: true });
    const end = text.lastIndexOf("\n");
    // Keep one character beyond the limit, to show that the line must be marked as truncated.
    this.#partial = text.slice(end + 1, end + LINE_BYTES_MAX + 2);
    if (end === -1) return;
    this.log.childLine(this.stream, text.slice(0, end));
    this.onLines?.(text);
  }
}
