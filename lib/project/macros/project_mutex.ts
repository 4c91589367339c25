import { closeSync, existsSync, openSync } from "node:fs";
import { CellError, MINUTE, MS } from "../../base/mod.ts";
import { tryLockExclusive } from "../../host/sys/mod.ts";

/** The maximum wait for the lock. Another command may be calling several slow macros. */
const WAIT_MS_MAX = 1 * MINUTE;
const RETRY_MS = 10 * MS;

/**
 * Waits until no other command expands one of the projects. The lock is the kernel's, on the project's folder itself: it leaves
 * no file and ends with the process. Throws DEADLINE_EXCEEDED after a minute.
 */
export async function lockProjects(projects: readonly string[]): Promise<Disposable> {
  using locks = new DisposableStack();
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  // All commands lock in one order, so no two wait for each other.
  for (const project of projects.filter((path) => existsSync(path)).sort()) {
    const fd = locks.adopt(openSync(project, "r"), closeSync);
    while (!tryLockExclusive(fd)) {
      if (performance.now() > deadlineMs) {
        throw new CellError("DEADLINE_EXCEEDED", `another command has been expanding ${project} for a minute. End it`);
      }
      await Bun.sleep(RETRY_MS);
    }
  }
  return locks.move();
}
