import { fstatSync, writeSync } from "node:fs";
import { jsonText } from "../../lib/base/mod.ts";
import { isTerminal, STDOUT } from "./tty.ts";
import { escapeControls, withStyles } from "./escape_controls.ts";
import { notePrinted } from "./printed_text.ts";

let isJsonPrinted = false;

/** Writes human-readable text to stdout. Control characters are escaped even in a pipe, which may lead to a pager. */
export async function print(text: string): Promise<void> {
  notePrinted(text);
  await writeAll(withStyles(escapeControls(text)));
}

/**
 * Writes data, such as a method's result, to stdout. A pipe or a file gets it unchanged. On a terminal, control
 * characters are escaped, as `ls` does for file names.
 */
export async function printData(data: string | Uint8Array): Promise<void> {
  await writeAll(dataForStdout(data));
}

/**
 * Writes all data to stdout. If the reader has exited (`| head -1`), the process exits quietly. Unlike process.stdout
 * (9 ms), this has no start-up cost, but it blocks while a pipe is full. Use `StreamOutput` for long-running output.
 */
async function writeAll(data: string | Uint8Array): Promise<void> {
  let rest = typeof data === "string" ? new TextEncoder().encode(data) : data;
  // `Bun.write` preallocates space in a file, so under `>>` it would append after a gap of zeros.
  const isFile = fstatSync(STDOUT).isFile();
  while (rest.length > 0) {
    try {
      rest = rest.subarray(isFile ? writeSync(STDOUT, rest) : await Bun.write(Bun.stdout, rest));
    } catch (error) {
      endIfClosed(error);
      throw error;
    }
  }
}

/**
 * Returns a writer for the output of a program that the user has started. Control characters pass through unescaped, as
 * with ssh. Signals are still handled while a write waits for the reader. If the reader has gone, it calls `onClosed`, and
 * exits.
 */
export function programOutput(name: "stdout" | "stderr", onClosed?: () => void): (bytes: Uint8Array) => Promise<void> {
  const stream = process[name].on("error", (error) => endIfClosed(error, onClosed));
  return async (bytes) => {
    const error = await new Promise((resolve) => stream.write(bytes, resolve));
    if (!error) return;
    endIfClosed(error, onClosed);
    throw error;
  };
}

/** Writes lines to stdout. */
export async function printLines(lines: readonly string[]): Promise<void> {
  if (lines.length > 0) await print(lines.join("\n") + "\n");
}

/** Writes a value as indented JSON. */
export async function printJson(value: unknown): Promise<void> {
  isJsonPrinted = true;
  await print(jsonText(value, 2) + "\n");
}

/** Whether `printJson` has printed the command's result. */
export function hasPrintedJson(): boolean {
  return isJsonPrinted;
}

/**
 * Writes to stdout with backpressure, without blocking the event loop. A stream that is paused in `less` for an hour
 * must keep answering its server's pings.
 */
export class StreamOutput {
  #failure: Error | undefined;
  #last: Promise<void> = Promise.resolve();

  constructor() {
    process.stdout.on("error", (error) => this.#fail(error));
  }

  /** Writes text as `print` does. Resolves when there is room for more. */
  async write(text: string): Promise<void> {
    await this.#write(withStyles(escapeControls(text)));
  }

  /** Writes data as `printData` does. Resolves when there is room for more. */
  async writeData(data: string | Uint8Array): Promise<void> {
    await this.#write(dataForStdout(data));
  }

  async #write(data: string | Uint8Array): Promise<void> {
    this.#throwFailure();
    let canWriteMore = true;
    this.#last = new Promise((resolve) => {
      canWriteMore = process.stdout.write(data, (error) => {
        if (error) this.#fail(error);
        resolve();
      });
    });
    if (!canWriteMore) await this.#last;
  }

  /** Resolves when all output has been flushed. */
  async end(): Promise<void> {
    await this.#last;
    this.#throwFailure();
  }

  #fail(error: Error): void {
    endIfClosed(error);
    this.#failure ??= error;
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }
}

function dataForStdout(data: string | Uint8Array): string | Uint8Array {
  if (!isTerminal(STDOUT)) return typeof data === "string" ? withStyles(data) : data;
  return withStyles(escapeControls(typeof data === "string" ? data : new TextDecoder().decode(data)));
}

/** Exits if the error is EPIPE, which means that stdout has no reader any more. */
function endIfClosed(error: unknown, beforeExit?: () => void): void {
  if (!(error instanceof Error && "code" in error && error.code === "EPIPE")) return;
  beforeExit?.();
  process.exit(0);
}
