import { allPids, type OpenPort, openPorts, processEntry, socketsOf } from "../../host/sys/mod.ts";
import type { InstanceId, InstanceView } from "../core/mod.ts";

/** A port that a process has for itself. */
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
 * The ports that are free when these instances have ended: those that they and the children in their process groups listen
 * at, without UDP ports that the system chose. A daemon, which has left the group, keeps its ports. Empty where the kernel
 * shows no such tables. Paths of Unix sockets are left out: their files outlive the process, so its end frees nothing.
 */
export function heldPorts(instances: readonly InstanceView[]): HeldPort[] {
  // A role may be played in the agent's own process, whose ports stay.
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
