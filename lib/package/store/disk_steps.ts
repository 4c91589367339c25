import { fsync, fsyncSync, openSync, rm, rmSync } from "node:fs";
import { periodicYield } from "../../base/mod.ts";
import { flushDriveCache, ownedFile } from "../../host/sys/mod.ts";

/** A disk operation that may take seconds, in a blocking and a non-blocking form. */
interface DiskWait {
  blocking(): void;
  inBackground(): Promise<void>;
}

/**
 * A task over a package's files, of which there may be thousands. It yields after each file or chunk, and yields a
 * `DiskWait` for slow operations. Commands run it with `atOnce`. The agent uses `inTurns`, so that it keeps answering
 * its peers.
 */
export type DiskSteps<T> = Generator<DiskWait | undefined, T, void>;

/**
 * Makes a file or a folder durable. On macOS that holds only after the last flush of a batch, which empties the drive's cache
 * for all of them.
 */
export function flush(path: string, { isLast }: { readonly isLast: boolean }): DiskWait {
  return {
    blocking: () => {
      const fd = openSync(path, "r");
      using _ = ownedFile(fd);
      fsyncSync(fd);
      if (isLast) flushDriveCache(fd);
    },
    inBackground: async () => {
      const fd = openSync(path, "r");
      using _ = ownedFile(fd);
      await untilCalledBack((done) => fsync(fd, done));
      if (isLast) flushDriveCache(fd);
    },
  };
}

/**
 * Makes all writes to the file system of `path` durable, with one flush of the drive. Linux only. It runs sync(1),
 * because syncfs(2) would block the event loop.
 */
export function flushFileSystem(path: string): DiskWait {
  const command = ["sync", "-f", path];
  const assertSuccess = (exitCode: number | null): void => {
    if (exitCode !== 0) throw new Error(`${command.join(" ")} exited with ${exitCode}`);
  };
  return {
    blocking: () => assertSuccess(Bun.spawnSync(command, { stdio: ["ignore", "ignore", "ignore"] }).exitCode),
    inBackground: async () => assertSuccess(await Bun.spawn(command, { stdio: ["ignore", "ignore", "ignore"] }).exited),
  };
}

/** Returns the operation that removes a folder recursively, if it exists. */
export function removal(path: string): DiskWait {
  const options = { recursive: true, force: true };
  return {
    blocking: () => rmSync(path, options),
    inBackground: () => untilCalledBack((done) => rm(path, options, done)),
  };
}

/** Runs all steps synchronously. */
export function atOnce<T>(steps: DiskSteps<T>): T {
  for (let next = steps.next();;) {
    if (next.done) return next.value;
    try {
      next.value?.blocking();
    } catch (error) {
      next = steps.throw(error);
      continue;
    }
    next = steps.next();
  }
}

/** Runs the steps, and lets the event loop do its other work between them. */
export async function inTurns<T>(steps: DiskSteps<T>): Promise<T> {
  const step = periodicYield();
  for (let next = steps.next();;) {
    if (next.done) return next.value;
    try {
      const wait = next.value?.inBackground() ?? step();
      if (wait !== undefined) await wait;
    } catch (error) {
      next = steps.throw(error);
      continue;
    }
    next = steps.next();
  }
}

/** Promisifies a callback. It avoids importing node:fs/promises, which every worker would then keep in memory. */
function untilCalledBack(begin: (done: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => begin((error) => error ? reject(error) : resolve()));
}
