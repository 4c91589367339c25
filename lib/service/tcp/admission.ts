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
  // A client often makes one connection after the other.
  let lastPid: number | undefined;
  return byClient(({ inode }) => {
    const pids = tree.pids().sort((one, other) => Number(other === lastPid) - Number(one === lastPid));
    lastPid = pids.find((pid) => hasSocket(pid, inode));
    return lastPid === undefined ? "it came from a process outside of this instance" : undefined;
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

/** A new socket usually has one of the highest descriptors. */
function hasSocket(pid: number, inode: number): boolean {
  return namesIfReadable(`/proc/${pid}/fd`).map(Number).sort((one, other) => other - one)
    .some((fd) => orElse(() => readlinkSync(`/proc/${pid}/fd/${fd}`), "") === `socket:[${inode}]`);
}
