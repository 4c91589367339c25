import { constants, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { CellError, holdsWithin, MS } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { tryLockExclusive } from "../../host/sys/mod.ts";

/** The lock file in a data folder. The folder itself is not locked, because some databases do that. */
const LOCK_FILE = `.running${HERE_SUFFIX}`;
const POLL_MS = 50 * MS;

/**
 * Waits for an exclusive lock on a database's data folder, and holds it until this process exits. The service's name
 * lock is not enough, because the previous worker releases that while its database still runs. Throws
 * FAILED_PRECONDITION when `deadline` aborts.
 */
export async function lockDataFolder(
  folder: string,
  deadline: AbortSignal,
  log: (line: string) => void,
): Promise<void> {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const fd = openSync(join(folder, LOCK_FILE), constants.O_RDONLY | constants.O_CREAT, 0o600);
  if (tryLockExclusive(fd)) return;
  log("waiting for the process before it, which still uses the data folder");
  if (!await holdsWithin(Infinity, () => tryLockExclusive(fd), { intervalMs: POLL_MS, signal: deadline })) {
    throw new CellError("FAILED_PRECONDITION", `another process still uses ${folder}`);
  }
}
