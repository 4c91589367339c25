import { setTimeout } from "node:timers/promises";
import { MINUTE, MS, SECOND } from "../../base/mod.ts";
import { allPids, processEntry, reapChild, reapChildren } from "../../host/sys/mod.ts";

/** A killed process is gone by then, on a busy machine too. */
const DYING_MS_MAX = 30 * SECOND;
const POLL_MS = 100 * MS;
/** What lives longer is a bridge, which ends with its last client. */
const LATE_POLL_MS = 1 * MINUTE;

/**
 * Removes children that the program before this one has started from the kernel's table when they end, apart from those in
 * `attended`, which are waited for one by one. Called before this program starts a process. A child that was killed a moment
 * ago may hold no name any more and still be dying.
 */
export async function reapInheritedChildren(attended: ReadonlySet<number>): Promise<void> {
  reapChildren();
  const startedAt = performance.now();
  let dying = allPids().filter((pid) => processEntry(pid)?.parent === process.pid && !attended.has(pid));
  while (dying.length > 0) {
    await setTimeout(performance.now() - startedAt < DYING_MS_MAX ? POLL_MS : LATE_POLL_MS, undefined, { ref: false });
    dying = dying.filter((pid) => reapChild(pid) === "running");
  }
}
