import { readSync, writeSync } from "node:fs";
import { ipText, orElse, packIp } from "../../../base/mod.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { libc } from "../ffi/libc.ts";
import { tcpListeners } from "../sockets/listening_ports.ts";

/** `AF_NETLINK`, `SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC`, `NETLINK_SOCK_DIAG` */
const NETLINK_SOCKET = [16, 2 | 0o4000 | 0o2000000, 4] as const;
const SOCK_DIAG_BY_FAMILY = 20;
const NLM_F_REQUEST = 1;
const AF_INET = 2;
const AF_INET6 = 10;
const IPPROTO_TCP = 6;
const TCP_LISTEN = 10;
const INET_DIAG_CGROUP_ID = 21;
/** Offsets in a `struct nlmsghdr` that a `struct inet_diag_req_v2` follows. */
const REQUEST = {
  type: 4,
  flags: 6,
  family: 16,
  protocol: 17,
  ports: 24,
  source: 28,
  destination: 44,
  cookie: 64,
  end: 72,
};
/** Offsets in a `struct nlmsghdr` followed by a `struct inet_diag_msg`. */
const REPLY = { type: 4, state: 17, queue: 72, uid: 80, inode: 84, attributes: 88 };
const IPV4_MAPPED = packIp("::ffff:0:0").slice(0, 12);
/** No connection has this peer, so the kernel answers with the listener. */
const NO_PEER: Address = { host: "0.0.0.0", port: 0 };

/** One end of a connection. */
interface Address {
  /** An IP address. */
  readonly host: string;
  readonly port: number;
}

/** The kernel's record of a socket that a process has open. */
export interface ClientSocket {
  readonly uid: number;
  readonly inode: number;
  /** The control group of the process that created the socket; undefined if the kernel does not report it. */
  readonly controlGroupId?: bigint | undefined;
}

let netlink: number | undefined;
const reply = Buffer.alloc(1024);

/** The socket that connects `client` to `server`; undefined if it is closed, or not in this network namespace. */
export function clientSocketOf(client: Address, server: Address): ClientSocket | undefined {
  const socket = orElse(() => askNetlink(client, server), undefined) ?? findInProc(client, server);
  // Ignore a socket without an inode: its process has closed it, and the kernel then reports root as its owner.
  return socket?.inode === 0 ? undefined : socket;
}

/**
 * The number of connections that wait to be accepted at an address of IPv4. Undefined if nothing listens there, or if the
 * kernel does not tell.
 */
export function acceptQueueAt(server: Address): number | undefined {
  if (process.platform !== "linux") return undefined;
  const isListening = orElse(() => lookUp(server, NO_PEER) > 0 && reply[REPLY.state] === TCP_LISTEN, false);
  return isListening ? reply.readUInt32LE(REPLY.queue) : acceptQueueInProc(server);
}

/** As `acceptQueueAt`, for a kernel without sock_diag. It reads the table of all connections, which may be long. */
export function acceptQueueInProc({ host, port }: Address): number | undefined {
  const hosts = [host, ipText(IPV4_MAPPED + packIp(host)), "0.0.0.0", "::"];
  return tcpListeners().find((one) => one.port === port && hosts.includes(one.host))?.waiting;
}

/** Fills `reply` with the socket that has these two ends. Returns the reply's length, or 0 without a socket. */
function lookUp(own: Address, peer: Address): number {
  netlink ??= libc().socket(...NETLINK_SOCKET);
  const request = Buffer.alloc(REQUEST.end).fill(0xff, REQUEST.cookie);
  request.writeUInt32LE(REQUEST.end);
  request[REQUEST.type] = SOCK_DIAG_BY_FAMILY;
  request[REQUEST.flags] = NLM_F_REQUEST;
  request[REQUEST.family] = own.host.includes(":") ? AF_INET6 : AF_INET;
  request[REQUEST.protocol] = IPPROTO_TCP;
  request.writeUInt16BE(own.port, REQUEST.ports);
  request.writeUInt16BE(peer.port, REQUEST.ports + 2);
  request.write(packIp(own.host), REQUEST.source, "latin1");
  request.write(packIp(peer.host), REQUEST.destination, "latin1");
  writeSync(netlink, request);
  const end = readSync(netlink, reply);
  return reply[REPLY.type] === SOCK_DIAG_BY_FAMILY ? end : 0;
}

function askNetlink(client: Address, server: Address): ClientSocket | undefined {
  const end = lookUp(client, server);
  // Without such a connection the kernel answers with a listener at the client's port, if there is one.
  if (end === 0 || reply[REPLY.state] === TCP_LISTEN) return undefined;
  let controlGroupId: bigint | undefined;
  for (let at = REPLY.attributes; at < end; at += reply.readUInt16LE(at) + 3 & ~3) {
    if (reply.readUInt16LE(at + 2) === INET_DIAG_CGROUP_ID) controlGroupId = reply.readBigUInt64LE(at + 4);
  }
  return { uid: reply.readUInt32LE(REPLY.uid), inode: reply.readUInt32LE(REPLY.inode), controlGroupId };
}

/** As `clientSocketOf`, for a kernel without sock_diag. A socket of IPv6 may connect to an address of IPv4. */
export function findInProc(client: Address, server: Address): ClientSocket | undefined {
  const tables = client.host.includes(":") ? { tcp6: "" } : { tcp: "", tcp6: IPV4_MAPPED };
  for (const [table, prefix] of Object.entries(tables)) {
    const ends = [client, server].map(({ host, port }) =>
      `${Buffer.from(prefix + packIp(host), "latin1").swap32().toString("hex")}:${port.toString(16).padStart(4, "0")}`
    );
    const [line] = new RegExp(`: ${ends.join(" ")} .*`, "i").exec(textIfReadable(`/proc/net/${table}`) ?? "") ?? [];
    const [, , , , , , , uid, , inode] = line?.split(/\s+/) ?? [];
    if (inode !== undefined) return { uid: Number(uid), inode: Number(inode) };
  }
  return undefined;
}
