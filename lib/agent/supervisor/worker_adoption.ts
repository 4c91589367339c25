import { formatInstanceId, type NameOwner, nameOwners, parseInstanceId } from "../../host/home/mod.ts";
import { DRAINING_NAME } from "../../host/sys/mod.ts";
import { DEFAULT_TIMEOUTS, type FoundInstance, type InstanceId } from "../core/mod.ts";
import { awaitDrain, findOrphans, killOrphans, mayBeWorkerOf } from "../process/mod.ts";

/** A running worker that no agent supervises. */
export interface FoundWorker extends FoundInstance {
  readonly id: InstanceId;
}

/** The workers that a previous agent left running. */
export interface FoundWorkers {
  /** The workers to adopt. */
  readonly workers: readonly FoundWorker[];
  /** One promise for each draining worker, which resolves when it has exited. */
  readonly leaving: readonly Promise<void>[];
}

/**
 * Finds the workers that a previous agent left running: those that hold an instance's name or are about to claim it.
 * Kills the processes of dead workers. Draining workers are left alone until their drain timeout.
 */
export function findWorkers(home: string): FoundWorkers {
  const named = nameOwners().flatMap(workerOf);
  const { workers, orphans } = findOrphans(home, new Set(named.map(({ pid }) => pid)));
  killOrphans(orphans);
  const found = new Map(named.map((worker) => [formatInstanceId(worker.id), worker]));
  const leaving: Promise<void>[] = [];
  for (const worker of workers) {
    const id = parseInstanceId(worker.instance);
    if (id?.number === undefined) continue;
    // A recently started worker without an instance lock has yet to claim it. An older worker has released it, as has
    // one whose process title shows that it drains. A worker claims the lock before it loads the service's code, so a
    // longer start timeout does not matter here.
    const isStarting = worker.ageMs < DEFAULT_TIMEOUTS.startTimeoutMs && !worker.hasLostName &&
      worker.name !== DRAINING_NAME && !found.has(worker.instance);
    if (!isStarting) leaving.push(awaitDrain(worker));
    else found.set(worker.instance, { id: { ...id, number: id.number }, species: undefined, ...worker });
  }
  return { workers: [...found.values()], leaving };
}

/**
 * Returns the worker that holds an instance's name. Empty for a `cell run` process, and for a lock that still has its
 * previous owner's pid, which may have been reused.
 */
export function workerOf({ service, instance, number, release, species, pid }: NameOwner): FoundWorker[] {
  if (number === undefined || release === undefined || pid === undefined || !mayBeWorkerOf(instance, pid)) return [];
  return [{ id: { service, number }, release, species, pid }];
}
