import { closeSync } from "node:fs";
import { CellError, MS, SECOND } from "../../base/mod.ts";
import type { BunTsconfigOptions } from "../../schema/typescript/mod.ts";
import { anonymousFile, isDevFdDup, positionOf, redirect } from "../../host/sys/mod.ts";
import { compilePlugin } from "./compile_plugin.ts";

/**
 * Far above the dozen that a start has open, and below the limits that people set. Scripts lock files on rounder numbers,
 * and the lock would end here.
 */
const DESCRIPTOR = 113;
/** Enough for it, and a limit that services can live with. */
const LIMIT_ADVISED = 256;
/** A new thread reads the file within milliseconds, unless it fails to start. */
const THREAD_READ_MS_MAX = 5 * SECOND;
const THREAD_POLL_MS = 1 * MS;

/**
 * Where the binary looks for the only tsconfig.json that it heeds; `scripts/build.ts` compiles the path in. By itself the
 * runtime takes the nearest one of each module, and that of the working directory for the first, whoever wrote them.
 *
 * Turned down: a plugin that resolves imports. The runtime asks plugins only for names with a dot or a colon in them.
 */
export const RUNTIME_TSCONFIG = `/dev/fd/${DESCRIPTOR}`;

let current: BunTsconfigOptions = {};

/**
 * Has this process resolve imports by these options. Call it before the first module is loaded from the disk, also without
 * options: otherwise the runtime reads what the process has inherited under this number, and may wait for ever. Throws
 * RESOURCE_EXHAUSTED when the number cannot be had.
 */
export function setRuntimeOptions(options: BunTsconfigOptions): void {
  current = options;
  const fd = anonymousFile(tsconfigText(options));
  if (fd === DESCRIPTOR) return;
  try {
    putInPlace(fd, Object.keys(options).length > 0);
  } finally {
    closeSync(fd);
  }
}

/**
 * Has this thread compile the user's modules by these options. Call it after `refuseForeignCode`: the first plugin that wants
 * a file gets it. Without options about compiling, the runtime is left alone.
 */
export function compileByOptions(options: BunTsconfigOptions = current): void {
  current = options;
  const changesClasses = options["experimentalDecorators"] === true || options["useDefineForClassFields"] === false;
  if (changesClasses || Object.keys(options).some((name) => name.startsWith("jsx"))) {
    Bun.plugin(compilePlugin(tsconfigText(options), changesClasses));
  }
}

/**
 * Call this before a thread is started, and its result afterwards. Each thread reads `RUNTIME_TSCONFIG` as it starts. Where that
 * file can be read only once, this puts a new one in its place, and the result blocks until the thread has read it.
 */
export function offerOptionsToThread(): () => void {
  const resolvesByOptions = current["paths"] !== undefined || current["baseUrl"] !== undefined;
  if (!resolvesByOptions || !isDevFdDup()) return () => {};
  const fd = anonymousFile(tsconfigText(current));
  redirect(fd, DESCRIPTOR);
  closeSync(fd);
  return () => {
    const untilMs = performance.now() + THREAD_READ_MS_MAX;
    while (positionOf(DESCRIPTOR) === 0 && performance.now() < untilMs) Bun.sleepSync(THREAD_POLL_MS);
  };
}

/** The options that this thread was given. */
export function runtimeOptions(): BunTsconfigOptions {
  return current;
}

function putInPlace(fd: number, isNeeded: boolean): void {
  // A new file gets the lowest free number. So all below it are taken, and this process may need what has ours.
  if (fd > DESCRIPTOR) {
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `starting with ${fd} open files: expected at most ${DESCRIPTOR}. Close those that the parent process leaves open.`,
    );
  }
  try {
    redirect(fd, DESCRIPTOR);
  } catch (error) {
    // The limit is lower. Where the file has nothing to say, the runtime does without.
    if (!isNeeded) return;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `heeding the tsconfig.json takes more open files than this process may have: ulimit -n ${LIMIT_ADVISED}`,
      { cause: error },
    );
  }
}

/** A tsconfig.json that says nothing else. */
export function tsconfigText(options: BunTsconfigOptions): string {
  return JSON.stringify({ compilerOptions: options });
}
