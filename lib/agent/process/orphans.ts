import { MS } from "../../base/mod.ts";
import { commandOf, ProcessTree, reapChild, treeRootOf } from "../../host/sys/mod.ts";
import { EXIT_MS_MAX } from "../core/mod.ts";
import { timeoutsOf } from "./release_timeouts.ts";
import { holdsLostLock, type InstanceProcess, instanceProcesses, isRunning } from "./process_scan.ts";
import { askToEnd, isPidReused, killGroup } from "./signal.ts";

const POLL_MS = 100 * MS;

/** What an agent that is gone left behind, apart from the workers that hold a name. */
export interface Orphans {
  /** Workers without a name: they have yet to take it, or have given it up and finish their calls. */
  readonly workers: readonly WorkerProcess[];
  /** Processes whose worker has died. */
  readonly orphans: readonly InstanceProcess[];
}

/** A worker as its command line describes it. */
export interface WorkerProcess extends InstanceProcess {
  readonly release: number;
  /** It had a name, and does not know yet that nobody finds it there: `run/` was emptied or moved. */
  readonly hasLostName: boolean;
}

/**
 * Finds what belongs to instances of this home and to none of the workers in `livePids`. Only a process that carries the
 * home and an instance's name in its environment is ever found, and of those only workers and what is in the session of a
 * worker that is gone: what has made itself a session of its own has left on purpose. A daemon is in a session whose
 * leader has ended, so nothing is touched of instances that have a worker.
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
    !attended.has(instance) && !isRunning(session, undefined) || abandonedTreeOf(pid) !== undefined;
  return { workers, orphans: remaining.filter(isOrphan) };
}

/** Ends orphans at once; they are looked at again first, since pids are used again. */
export function killOrphans(orphans: readonly InstanceProcess[]): void {
  for (const { pid, group, startTicks } of orphans) {
    if (!isRunning(pid, startTicks)) continue;
    abandonedTreeOf(pid)?.kill();
    killGroup({ pid: group, startTicks: undefined });
  }
}

/** The tree of a program whose worker has died together with its watcher. All workers inherit a mark that the agent has. */
function abandonedTreeOf(pid: number): ProcessTree | undefined {
  const root = treeRootOf(pid);
  const isAbandoned = root !== undefined && root.pid !== treeRootOf(process.pid)?.pid &&
    !isRunning(root.pid, root.startTicks);
  return isAbandoned ? new ProcessTree(root) : undefined;
}

/** Lets a worker finish its calls, then ends what is left of it. */
export async function awaitDrain(worker: Pick<WorkerProcess, "pid" | "startTicks" | "hasLostName">): Promise<void> {
  // The others have given their names up because they were asked to end.
  if (worker.hasLostName) askToEnd(worker);
  const killAtMs = performance.now() + timeoutsOf(commandOf(worker.pid).at(-1)).drainTimeoutMs + EXIT_MS_MAX;
  while (!isPidReused(worker) && (reapChild(worker.pid) === "running" || isRunning(worker.pid, worker.startTicks))) {
    if (performance.now() > killAtMs) killGroup(worker);
    await Bun.sleep(POLL_MS);
  }
  killGroup(worker);
}

/** The release in a worker's command line, which ends in SERVICE NUMBER RELEASE PACKAGE; undefined for another process. */
function releaseOf({ instance, command }: InstanceProcess): number | undefined {
  const [service, number, release = "", sha256 = ""] = command.slice(-4);
  const isWorker = `${service}@${number}` === instance && /^[1-9]\d*$/.test(release) && /^[0-9a-f]{64}$/.test(sha256);
  return isWorker ? Number(release) : undefined;
}
