import type { ExitStatus, InstanceId, ResourceConflict } from "../core/mod.ts";
import { portConflictOf } from "./port_conflict.ts";
import type { Supervision } from "./supervision.ts";
import { usedServicesOf } from "./used_service_waits.ts";

/** Finds out why a worker has exited, and tells the core. `upMs` is how long it was up; null if it never was. */
export function reportExit(
  supervisor: Supervision,
  id: InstanceId,
  pid: number,
  status: ExitStatus,
  upMs: number | null,
): void {
  const { core, deployed } = supervisor;
  const conflict = portConflictOf(id, status, upMs, core.instances()) ?? listingConflictOf(supervisor, id);
  const isOutOfMemory = supervisor.memory.hasEnded(status);
  const ended = core.instance(id);
  const ran = ended && deployed.release(id.service, ended.release);
  const lacksLease = supervisor.lacksLease(id.service, ran);
  if (ended?.state !== "draining") supervisor.stalls.onFailure(id.service);
  const explained = { ...status, conflict, isOutOfMemory, lacksLease };
  supervisor.apply(core.onExit(id, pid, explained, supervisor.now()));
  // The core keeps the slot, with the reason, only if the instance is to start again.
  const view = core.instance(id);
  const release = view && deployed.release(id.service, view.release);
  if (release === undefined || view?.reason === undefined) return;
  // A lost lease and a port that the predecessor still has are no faults of the program.
  if (!lacksLease && conflict === undefined) {
    supervisor.crashes.record(view, view.reason, explained, { atMs: supervisor.now(), upMs });
  }
  supervisor.options.onCrash?.(id, release, view.reason);
  supervisor.usedServices.onCrash(id.service, usedServicesOf(release.package));
}

function listingConflictOf(supervisor: Supervision, id: InstanceId): ResourceConflict | undefined {
  const service = supervisor.deployed.get(id.service);
  const failed = supervisor.core.instance(id);
  const conflict = service && failed && supervisor.listings.conflictOf(service, failed, supervisor.core.instances());
  if (conflict !== undefined) supervisor.passSpec(service!);
  return conflict;
}
