import { MS, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { allPids, commandOf } from "../../host/sys/mod.ts";
import { holdsLostLock, isRunning } from "./process_scan.ts";
import { identityOf, type ProcessIdentity, send } from "./signal.ts";

/** By then an agent has noticed by itself that the home has another one. */
const GIVING_WAY_MS_MAX = 10 * SECOND;
const POLL_MS = 10 * MS;

/**
 * Lets agents go that had this home before somebody emptied or moved its `run/`, so that two never look after the same
 * services or want the same ports. SIGHUP has an agent of any version executed anew: it finds the name taken and ends, and its
 * workers go on.
 */
export async function evictStaleAgents(home: string): Promise<void> {
  const former = allPids().filter((pid) =>
    pid !== process.pid && commandOf(pid).includes(NUCLEUS) && holdsLostLock(pid, home, `${NUCLEUS}.lock`)
  ).map(identityOf);
  for (const { pid } of former) send(pid, "SIGHUP");
  const startedAt = performance.now();
  while (former.some(isThere) && performance.now() - startedAt < GIVING_WAY_MS_MAX) await Bun.sleep(POLL_MS);
}

function isThere({ pid, startTicks }: ProcessIdentity): boolean {
  return isRunning(pid, startTicks);
}
