import { readlinkSync } from "node:fs";
import type { Socket } from "node:net";
import { orElse } from "../../base/mod.ts";
import { effectiveUserId, namesIfReadable, type ProcessTree } from "../../host/sys/mod.ts";
import { type ClientSocket, clientSocketOf } from "../../host/sys/tcp_clients/mod.ts";

/** Says why the client of a loopback connection is refused; undefined admits it. */
export type Admission = (socket: Socket) => string | undefined;

/** Admits the processes of this process's user. */
export function ownUser(): Admission {
  return byClient(({ uid }) => uid === effectiveUserId() ? undefined : `it came from another user (uid ${uid})`);
}

/** Admits the processes of a tree, and its root. */
export function ownProcesses(tree: ProcessTree): Admission {
  /** The sockets that the last search has passed. A burst of connections costs one search. */
  const seen = new Set<string>();
  // A client often makes one connection after the other.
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

/** Only Linux tells whose a TCP socket is. Other systems admit every client on loopback. */
function byClient(judge: (client: ClientSocket) => string | undefined): Admission {
  return ({ remoteAddress, remotePort, localPort }) => {
    if (process.platform !== "linux") return undefined;
    const client = remoteAddress === undefined
      ? undefined
      : clientSocketOf({ host: remoteAddress, port: remotePort! }, { host: "127.0.0.1", port: localPort! });
    return client === undefined ? "its client closed it before the kernel could tell whose it was" : judge(client);
  };
}

/** A new socket usually has one of the highest descriptors, so those come first. */
function* openFiles(pid: number): Generator<string> {
  for (const fd of namesIfReadable(`/proc/${pid}/fd`).map(Number).sort((one, other) => other - one)) {
    yield orElse(() => readlinkSync(`/proc/${pid}/fd/${fd}`), "");
  }
}
