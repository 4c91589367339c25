import {
  allPids,
  environmentOf,
  type OpenPort,
  openPorts,
  processEntry,
  socketsOf,
  treeRootOf,
} from "../../host/sys/mod.ts";
import type { InstanceId, InstanceView } from "../core/mod.ts";

/** A port that an instance holds exclusively. */
export interface HeldPort extends OpenPort {
  readonly id: InstanceId;
  /** Set if the service's `command` has opened the port, and not its worker. */
  readonly isOfProgram?: true;
}

/** How many processes an instance consists of: its worker, and the children in its process group. */
export function countProcesses({ pid }: InstanceView): number {
  return allPids().filter((other) => {
    const entry = processEntry(other);
    return entry !== undefined && entry.group === pid && !entry.isZombie;
  }).length;
}

/**
 * Returns the ports that become free when these instances exit: those on which their process groups or programs
 * listen, except ephemeral UDP ports and the `PORT` that Cell has chosen for a program. Any other daemon that has left
 * the group keeps its ports. Empty if the kernel does not list ports. Unix sockets
 * are omitted, because their files outlive the process.
 */
export function heldPorts(instances: readonly InstanceView[]): HeldPort[] {
  // Skip roles that run in the agent's own process, whose ports stay open.
  const workers = instances.flatMap(({ id, pid }) =>
    pid === undefined || pid === process.pid ? [] : [[pid, id] as const]
  );
  if (workers.length === 0) return [];
  const groups = new Map(workers);
  const ports = openPorts();
  const chosen = new Set<string>();
  const held = allPids().flatMap((pid): HeldPort[] => {
    const ofWorker = groups.get(processEntry(pid)?.group ?? 0);
    const id = ofWorker ?? groups.get(treeRootOf(pid)?.pid ?? 0);
    if (id === undefined) return [];
    const found = socketsOf(pid).flatMap((inode) => ports.get(inode) ?? []);
    if (ofWorker !== undefined) return found.map((port) => ({ id, ...port }));
    // Only the worker's own child has Cell's value for sure: a start script may set another.
    if (groups.has(processEntry(pid)?.parent ?? 0)) { for (const line of environmentOf(pid)) chosen.add(line); }
    return found.map((port) => ({ id, ...port, isOfProgram: true }));
  });
  return held.filter(({ port }) => !chosen.has(`PORT=${port}`));
}
