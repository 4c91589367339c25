import { setTimeout } from "node:timers/promises";
import { MINUTE, MS, SECOND } from "../../base/mod.ts";
import { allPids, processEntry, reapChild, reapChildren } from "../../host/sys/mod.ts";

/** How long inherited children are polled quickly. A killed process exits within this time even on a busy machine. */
const DYING_MS_MAX = 30 * SECOND;
const POLL_MS = 100 * MS;
/**
 * The polling interval after `DYING_MS_MAX`. A child that is still alive then is a bridge, which exits with its last
 * client.
 */
const LATE_POLL_MS = 1 * MINUTE;

/**
 * Reaps the children that were inherited across `exec`, except those in `attended`, which have their own waiters. Call
 * it before starting any process. A child that was just killed may have released its name and still be exiting.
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
