import { holdsWithin, MS, orElse, SERVICE_STOP_MS_MAX, stopBudget } from "../../base/mod.ts";
import { commandOf, ProcessTree, reapChild, treeRootOf } from "../../host/sys/mod.ts";
import { roleOf } from "../../package/mod.ts";
import { timeoutsOf } from "./release_timeouts.ts";
import { holdsLostLock, type InstanceProcess, instanceProcesses, isRunning } from "./process_scan.ts";
import { askToEnd, isPidReused, killGroup } from "./signal.ts";

const POLL_MS = 100 * MS;

/** The processes that a previous agent left behind, apart from the workers that hold an instance lock. */
export interface Orphans {
  /** The workers without an instance lock: they have not taken it yet, or have released it and are draining. */
  readonly workers: readonly WorkerProcess[];
  /** Processes whose worker has died. */
  readonly orphans: readonly InstanceProcess[];
}

/** A worker as its command line describes it. */
export interface WorkerProcess extends InstanceProcess {
  readonly release: number;
  /** Whether the worker holds a name lock that callers cannot find, because `run/` was emptied or moved. */
  readonly hasLostName: boolean;
}

/**
 * Finds the processes of this home's instances that belong to no worker in `livePids`. A process counts only if its
 * environment has the home and an instance's name, and it is a worker or is in the session of a dead worker. A process
 * that leads its own session has detached on purpose, and is spared. Instances that still have a worker are skipped,
 * because a daemon that they started also has a dead session leader and would look like an orphan.
 */
export function findOrphans(home: string, livePids: ReadonlySet<number>): Orphans {
  const workers: WorkerProcess[] = [];
  const remaining: InstanceProcess[] = [];
  const attended = new Set<string>();
  for (const found of instanceProcesses(home)) {
    if (found.isZombie) continue;
    const release = releaseOf(found);
    if (livePids.has(found.pid)) attended.add(found.instance);
    else if (found.group !== found.pid || release === undefined) remaining.push(found);
    else {
      attended.add(found.instance);
      const hasLostName = holdsLostLock(found.pid, home, `${found.instance}.lock`);
      workers.push({ ...found, release, hasLostName });
    }
  }
  const isOrphan = ({ pid, instance, session }: InstanceProcess) =>
    !attended.has(instance) && !isRunning({ pid: session, startTicks: undefined }) ||
    abandonedTreeOf(pid) !== undefined;
  return { workers, orphans: remaining.filter(isOrphan) };
}

/** Kills orphans. It checks each one's start time first, because pids are reused. */
export function killOrphans(orphans: readonly InstanceProcess[]): void {
  for (const { pid, group, startTicks } of orphans) {
    if (!isRunning({ pid, startTicks })) continue;
    abandonedTreeOf(pid)?.kill();
    killGroup({ pid: group, startTicks: undefined });
  }
}

/**
 * Returns the process tree of a program whose worker and watcher have died. Ignores the agent's own tree mark, which
 * all workers inherit.
 */
function abandonedTreeOf(pid: number): ProcessTree | undefined {
  const root = treeRootOf(pid);
  const isAbandoned = root !== undefined && root.pid !== treeRootOf(process.pid)?.pid &&
    !isRunning(root);
  return isAbandoned ? new ProcessTree(root) : undefined;
}

/** Lets a worker finish its calls, then kills its process group. */
export async function awaitDrain(worker: Pick<WorkerProcess, "pid" | "startTicks" | "hasLostName">): Promise<void> {
  // Signal only a worker whose lock file was lost. Any other worker without an instance lock is already draining.
  if (worker.hasLostName) askToEnd(worker);
  const sha256 = commandOf(worker.pid).at(-1);
  // A gateway finishes the requests of other services, within their limits.
  const isGateway = orElse(() => roleOf(sha256 ?? ""), undefined) === "gateway";
  const limitMs = isGateway ? SERVICE_STOP_MS_MAX : stopBudget(timeoutsOf(sha256).drainTimeoutMs).workerMs;
  const killAtMs = performance.now() + limitMs;
  await holdsWithin(Infinity, () => {
    const isAlive = !isPidReused(worker) &&
      (reapChild(worker.pid) === "running" || isRunning(worker));
    if (isAlive && performance.now() > killAtMs) killGroup(worker);
    return !isAlive;
  }, { intervalMs: POLL_MS });
  killGroup(worker);
}

/** The release in a worker's command line, which ends in SERVICE NUMBER RELEASE PACKAGE; undefined for another process. */
function releaseOf({ instance, command }: InstanceProcess): number | undefined {
  const [service, number, release = "", sha256 = ""] = command.slice(-4);
  const isWorker = `${service}@${number}` === instance && /^[1-9]\d*$/.test(release) && /^[0-9a-f]{64}$/.test(sha256);
  return isWorker ? Number(release) : undefined;
}
