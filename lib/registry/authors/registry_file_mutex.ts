import { join } from "node:path";
import { CellError, MS, pollWithin, SECOND } from "../../base/mod.ts";
import { openLocked, registryDirectory } from "../../host/home/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";

/**
 * The maximum wait for the lock. Its owner only reads and writes a file or two, so an owner that takes longer is
 * suspended.
 */
const WAIT_MS_MAX = 60 * SECOND;
const RETRY_MS = 5 * MS;

/**
 * Runs `change` under the cross-process lock on the registry's files. Throws ABORTED if the lock is not free in time.
 */
export async function underRegistryLock<T>(change: () => T): Promise<T> {
  const path = join(registryDirectory(), ".lock");
  const lock = await pollWithin(WAIT_MS_MAX, () => openLocked(path, "create"), (fd) => typeof fd === "number", {
    intervalMs: RETRY_MS,
  });
  if (typeof lock !== "number") {
    throw new CellError("ABORTED", `locking ${path}: another process has held it for ${WAIT_MS_MAX / SECOND} s`);
  }
  using _ = ownedFile(lock);
  return change();
}
