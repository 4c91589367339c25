import { appendFileSync, closeSync, readSync, renameSync, statSync } from "node:fs";
import { KIB, MS, succeeds } from "../../base/mod.ts";
import { isReadableWithin, socketPair } from "../sys/mod.ts";
import { LOG_MODE } from "./copy_truncate.ts";
import { type LogPaths, logPaths } from "./log_paths.ts";

/** The agent copies one block in each interval, so that a flood of output costs it little. The worker loses the rest. */
const COPY_MS = 100 * MS;
const BLOCK_BYTES = 64 * KIB;

/** The log of a worker that may write no file. It prints into a socket, which the agent copies into the log. */
export class RelayedLog {
  /** The worker's end of the socket. The caller closes it after the start. */
  readonly output: number;
  readonly #input: number;
  readonly #paths: LogPaths;
  readonly #timer: Timer;
  readonly #block: Buffer;

  /** Neither file of the log grows beyond `fileBytes`. */
  constructor(instance: string, private readonly fileBytes: number) {
    this.#paths = logPaths(instance);
    this.#block = Buffer.allocUnsafe(Math.min(BLOCK_BYTES, fileBytes));
    const [input, output] = socketPair();
    this.#input = input;
    this.output = output;
    this.#timer = setInterval(() => this.#copy(), COPY_MS).unref();
  }

  /** Copies the last block, and closes the socket. */
  close(): void {
    clearInterval(this.#timer);
    this.#copy();
    closeSync(this.#input);
  }

  #copy(): void {
    if (!isReadableWithin(this.#input, 0)) return;
    const { current, old } = this.#paths;
    // On a full disk the lines are lost, as for every worker.
    succeeds(() => {
      const count = readSync(this.#input, this.#block);
      if (count === 0) return;
      const size = statSync(current, { throwIfNoEntry: false })?.size ?? 0;
      if (size + count > this.fileBytes) renameSync(current, old);
      appendFileSync(current, this.#block.subarray(0, count), { mode: LOG_MODE });
    });
  }
}
