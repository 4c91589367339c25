import { readlinkSync } from "node:fs";
import type { Socket } from "node:net";
import { orElse } from "../../base/mod.ts";
import { effectiveUserId, namesIfReadable, type ProcessTree } from "../../host/sys/mod.ts";
import { type ClientSocket, clientSocketOf } from "../../host/sys/tcp_clients/mod.ts";

/** Returns why the client of a loopback connection is refused, or undefined to admit it. */
export type Admission = (socket: Socket) => string | undefined;

/** Admits the processes of this process's user. */
export function ownUser(): Admission {
  return byClient(({ uid }) => uid === effectiveUserId() ? undefined : `it came from another user (uid ${uid})`);
}

/** Admits only connections from the root process of `tree` and its descendants. */
export function ownProcesses(tree: ProcessTree): Admission {
  /** The sockets that the last search found, so that a burst of connections needs only one search. */
  const seen = new Set<string>();
  // The process of the last connection is searched first, because a client often connects repeatedly.
  let lastPid: number | undefined;
  return byClient(({ inode }) => {
    const wanted = `socket:[${inode}]`;
    if (seen.has(wanted)) return undefined;
    seen.clear();
    for (const pid of tree.pids().sort((one, other) => Number(other === lastPid) - Number(one === lastPid))) {
      for (const file of openFiles(pid)) {
        if (!seen.add(file).has(wanted)) continue;
        lastPid = pid;
        return undefined;
      }
    }
    return "it came from a process outside of this instance";
  });
}

/**
 * Builds an `Admission` from a check of the client's socket. Only Linux reveals its owner; other systems admit every
 * loopback client.
 */
function byClient(judge: (client: ClientSocket) => string | undefined): Admission {
  return ({ remoteAddress, remotePort, localPort }) => {
    if (process.platform !== "linux") return undefined;
    const client = remoteAddress === undefined
      ? undefined
      : clientSocketOf({ host: remoteAddress, port: remotePort! }, { host: "127.0.0.1", port: localPort! });
    return client === undefined ? "its client closed it before the kernel could tell whose it was" : judge(client);
  };
}

/** Yields a process's open files, highest descriptor first, where a new socket usually is. */
function* openFiles(pid: number): Generator<string> {
  for (const fd of namesIfReadable(`/proc/${pid}/fd`).map(Number).sort((one, other) => other - one)) {
    yield orElse(() => readlinkSync(`/proc/${pid}/fd/${fd}`), "");
  }
}
