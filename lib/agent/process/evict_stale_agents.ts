import { holdsWithin, MS, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { allPids, commandOf, identityOf } from "../../host/sys/mod.ts";
import { holdsLostLock, isRunning } from "./process_scan.ts";
import { send } from "./signal.ts";

/**
 * How long to wait for a stale agent to exit. Within this time it notices by itself that the home has another agent.
 */
const GIVING_WAY_MS_MAX = 10 * SECOND;
const POLL_MS = 10 * MS;

/**
 * Stops the agents that ran this home before its `run/` was emptied or moved, so that two agents never share services
 * or ports. SIGHUP makes an agent of any version re-execute; it then finds its name taken and exits, and its workers
 * keep running.
 */
export async function evictStaleAgents(home: string): Promise<void> {
  const former = allPids().filter((pid) =>
    pid !== process.pid && commandOf(pid).includes(NUCLEUS) && holdsLostLock(pid, home, `${NUCLEUS}.lock`)
  ).map(identityOf);
  for (const { pid } of former) send(pid, "SIGHUP");
  await holdsWithin(GIVING_WAY_MS_MAX, () => !former.some(isRunning), { intervalMs: POLL_MS });
}
