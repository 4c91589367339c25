import { allPids, type OpenPort, openPorts, processEntry, socketsOf } from "../../host/sys/mod.ts";
import type { InstanceId, InstanceView } from "../core/mod.ts";

/** A port that an instance holds exclusively. */
export interface HeldPort extends OpenPort {
  readonly id: InstanceId;
}

/** How many processes an instance consists of: its worker, and the children in its process group. */
export function countProcesses({ pid }: InstanceView): number {
  return allPids().filter((other) => {
    const entry = processEntry(other);
    return entry !== undefined && entry.group === pid && !entry.isZombie;
  }).length;
}

/**
 * Returns the ports that become free when these instances exit: those on which their process groups listen, except
 * ephemeral UDP ports. A daemon that has left the group keeps its ports. Empty if the kernel does not list ports. Unix
 * sockets are omitted, because their files outlive the process.
 */
export function heldPorts(instances: readonly InstanceView[]): HeldPort[] {
  // Skip roles that run in the agent's own process, whose ports stay open.
  const workers = instances.flatMap(({ id, pid }) =>
    pid === undefined || pid === process.pid ? [] : [[pid, id] as const]
  );
  if (workers.length === 0) return [];
  const groups = new Map(workers);
  const ports = openPorts();
  return allPids().flatMap((pid) => {
    const id = groups.get(processEntry(pid)?.group ?? 0);
    if (id === undefined) return [];
    return socketsOf(pid).flatMap((inode) => {
      const found = ports.get(inode);
      return found === undefined ? [] : [{ id, ...found }];
    });
  });
}
