import { closeSync } from "node:fs";
import { CellError, MS, SECOND } from "../../base/mod.ts";
import type { BunTsconfigOptions } from "../../schema/typescript/mod.ts";
import { anonymousFile, isDevFdDup, ownedFile, positionOf, redirect } from "../../host/sys/mod.ts";
import { compilePlugin } from "./compile_plugin.ts";

/**
 * The file descriptor of the runtime's tsconfig. It is far above those open at start, below common limits, and not a
 * round number, on which a parent script may hold a lock.
 */
const DESCRIPTOR = 113;
/** The open-file limit that the error message recommends. It is enough for `DESCRIPTOR` and for a typical service. */
const LIMIT_ADVISED = 256;
/**
 * The maximum wait for a new thread to read `RUNTIME_TSCONFIG`. That takes milliseconds, unless the thread fails to
 * start.
 */
const THREAD_READ_MS_MAX = 5 * SECOND;
const THREAD_POLL_MS = 1 * MS;

/**
 * The path of the only tsconfig.json that the binary reads; `scripts/build.ts` compiles it in. By default the runtime
 * would use the one nearest to each module, and that of the working directory for the first module, which may be
 * untrusted.
 *
 * A plugin that resolves imports was rejected: the runtime asks plugins only for names that contain a dot or a colon.
 */
export const RUNTIME_TSCONFIG = `/dev/fd/${DESCRIPTOR}`;

let current: BunTsconfigOptions = {};

/**
 * Makes this process resolve imports with these options. Call it before the first module is loaded from disk, even
 * without options, or the runtime may block forever on an inherited descriptor. Throws RESOURCE_EXHAUSTED if the
 * descriptor is unavailable.
 */
export function setRuntimeOptions(options: BunTsconfigOptions): void {
  current = options;
  const fd = anonymousFile(tsconfigText(options));
  if (fd === DESCRIPTOR) return;
  using _ = ownedFile(fd);
  putInPlace(fd, Object.keys(options).length > 0);
}

/**
 * Installs a Bun plugin that compiles the user's modules in this thread with these tsconfig options, if any option
 * affects compilation. Call it after `refuseForeignCode` has installed its plugin, because Bun uses the first plugin
 * that matches a file.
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
  // A new file gets the lowest free descriptor. So if `fd` is above `DESCRIPTOR`, another file already uses
  // `DESCRIPTOR` and must not be replaced.
  if (fd > DESCRIPTOR) {
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `starting with ${fd} open files: expected at most ${DESCRIPTOR}. Close those that the parent process leaves open.`,
    );
  }
  try {
    redirect(fd, DESCRIPTOR);
  } catch (error) {
    // The open-file limit is below `DESCRIPTOR`. Without options, the runtime does not need the file.
    if (!isNeeded) return;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `applying the tsconfig.json takes more open files than this process may have: ulimit -n ${LIMIT_ADVISED}`,
      { cause: error },
    );
  }
}

/** Returns the text of a tsconfig.json with only these options. */
export function tsconfigText(options: BunTsconfigOptions): string {
  return JSON.stringify({ compilerOptions: options });
}
