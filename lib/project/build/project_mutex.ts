import { closeSync, existsSync, openSync, realpathSync } from "node:fs";
import { CellError, holdsWithin, MINUTE, MS } from "../../base/mod.ts";
import { tryLockExclusive } from "../../host/sys/mod.ts";

/** The maximum wait for the lock. Another command may be calling several slow macros. */
const WAIT_MS_MAX = 1 * MINUTE;
const RETRY_MS = 10 * MS;

/** The projects whose lock a build of this process holds. That build verifies expansions, and must not wait for itself. */
const building = new Set<string>();

/** Takes the lock of a project for a build. Undefined if another build or an expansion has it. */
export function tryLockForBuild(project: string): Disposable | undefined {
  using held = new DisposableStack();
  if (!tryLockExclusive(held.adopt(openSync(project, "r"), closeSync))) return undefined;
  const path = realpathSync(project);
  building.add(path);
  held.defer(() => void building.delete(path));
  return held.move();
}

/**
 * Locks the projects, waiting while another command expands any of them. It takes a kernel lock on each project's
 * folder, which leaves no file and is released on exit. Throws DEADLINE_EXCEEDED after a minute.
 */
export async function lockProjects(projects: readonly string[]): Promise<Disposable> {
  using locks = new DisposableStack();
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  // Lock in sorted order, to avoid deadlocks.
  for (const project of projects.filter((path) => existsSync(path) && !building.has(realpathSync(path))).sort()) {
    const fd = locks.adopt(openSync(project, "r"), closeSync);
    if (!await holdsWithin(deadlineMs - performance.now(), () => tryLockExclusive(fd), { intervalMs: RETRY_MS })) {
      throw new CellError("DEADLINE_EXCEEDED", `another command has been expanding ${project} for a minute. End it`);
    }
  }
  return locks.move();
}
