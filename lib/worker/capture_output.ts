import type { Writable } from "node:stream";
import type { LogFile } from "../host/logs/mod.ts";
import { openCall } from "../rpc/mod.ts";
import { logConsole } from "./log_console.ts";

const DESCRIPTORS = { stdout: 1, stderr: 2 } as const;

/**
 * Redirects `console`, `process.stdout` and `process.stderr` to the log. Other writes to descriptors 1 and 2 also reach
 * the file, without a timestamp.
 */
export function captureOutput(log: LogFile): void {
  // Only an open call counts: a timer or a pooled connection keeps the context of the call that has made it.
  log.currentRequest = () => openCall()?.requestId;
  const decoder = new TextDecoder();
  // Replaces Bun's `console.write`, which prints strings and bytes unchanged.
  const write = (...chunks: (string | Uint8Array | ArrayBuffer)[]): number => {
    const texts = chunks.map((chunk) => typeof chunk === "string" ? chunk : decoder.decode(chunk));
    for (const text of texts) log.output("stdout", text);
    return texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0);
  };
  Object.assign(console, logConsole(log), { write });
  for (const name of ["stdout", "stderr"] as const) {
    let stream: Writable | undefined;
    const replace = (value: unknown): void => {
      Object.defineProperty(process, name, { value, configurable: true, enumerable: true, writable: true });
    };
    // Create the stream lazily, since it costs memory that a worker which only uses `console` does not need. Assign
    // first, or `defineProperty` would make the runtime create its own stream.
    process[name] = undefined as never;
    Object.defineProperty(process, name, {
      configurable: true,
      enumerable: true,
      get: () => stream ??= logStream(log, name),
      set: replace,
    });
  }
}

/**
 * Redirects the strings that `fs.write` and `fs.writeSync` get for descriptors 1 and 2 to the log. Loggers such as pino
 * write so, and the shell that hides secrets behind those descriptors would hold them to some thousand lines a second.
 */
export function captureDescriptorWrites(log: LogFile): void {
  const fs = process.getBuiltinModule("node:fs");
  for (const name of ["write", "writeSync"] as const) {
    const apply = (original: (...values: unknown[]) => unknown, _: unknown, values: unknown[]): unknown => {
      const [fd, text, ...rest] = values;
      const isPlain = rest.every((value) => typeof value !== "string" || value === "utf8");
      if ((fd !== 1 && fd !== 2) || typeof text !== "string" || !isPlain) return original(...values);
      log.output(fd === 1 ? "stdout" : "stderr", text);
      const done = rest.at(-1);
      return typeof done === "function"
        ? process.nextTick(done, null, Buffer.byteLength(text), text)
        : Buffer.byteLength(text);
    };
    Reflect.set(fs, name, new Proxy(fs[name] as (...values: unknown[]) => unknown, { apply }));
  }
}

/** Returns a replacement for `process.stdout` or `process.stderr` that writes to the log. */
function logStream(log: LogFile, name: "stdout" | "stderr"): Writable {
  const { Writable } = process.getBuiltinModule("node:stream");
  const decoder = new TextDecoder();
  const stream = new Writable({
    decodeStrings: true,
    write(chunk: Uint8Array, _encoding, done) {
      log.output(name, decoder.decode(chunk, { stream: true }));
      done();
    },
  });
  // `end` and `destroy` leave the stream open, or the output of other code would be lost.
  const end = (...values: unknown[]): Writable => {
    const chunk = typeof values[0] === "function" ? undefined : values[0];
    const callback = values.find((value) => typeof value === "function");
    stream.write(chunk ?? "", () => callback?.());
    return stream;
  };
  const destroy = (): Writable => stream;
  return Object.assign(stream, { fd: DESCRIPTORS[name], isTTY: false, _isStdio: true, end, destroy });
}
