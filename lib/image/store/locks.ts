import { closeSync, openSync } from "node:fs";
import { holdsWithin } from "../../base/mod.ts";
import { ownedFile, tryLockExclusive, tryLockShared } from "../../host/sys/mod.ts";
import { createStore, storeFolder } from "./paths.ts";

/** Creates the store if necessary, and suspends pruning until the result is disposed. */
export function holdStore(signal?: AbortSignal): Promise<Disposable> {
  createStore();
  return waitForLock(openSync(storeFolder(), "r"), tryLockShared, signal);
}

/** Waits until the caller is the only writer of a path in `partial/`. Hold the store first, as pruning removes the lock's file. */
export function lockPartial(path: string, signal?: AbortSignal): Promise<Disposable> {
  return waitForLock(openSync(`${path}.lock`, "w", 0o600), tryLockExclusive, signal);
}

/** Runs `work` under the exclusive lock of a folder. Returns undefined at once if the folder is locked. */
export function unlessLocked<T>(folder: string, work: () => T): T | undefined {
  using lock = ownedFile(openSync(folder, "r"));
  return tryLockExclusive(lock.fd) ? work() : undefined;
}

async function waitForLock(fd: number, tryLock: (fd: number) => boolean, signal?: AbortSignal): Promise<Disposable> {
  using held = new DisposableStack();
  held.defer(() => closeSync(fd));
  await holdsWithin(Infinity, () => tryLock(fd), { signal });
  signal?.throwIfAborted();
  return held.move();
}
