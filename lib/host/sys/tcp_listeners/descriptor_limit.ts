/** The functions of this file also work in a process that has no free descriptor, and so cannot read /proc. */
import { closeSync } from "node:fs";
import { orElse, succeeds } from "../../../base/mod.ts";
import { libc } from "../ffi/libc.ts";
import { DUPLICATE_CLOSING } from "../ffi/platform_table.ts";
import { systemCall } from "../ffi/system_call.ts";
import { descriptorLimit } from "../process/open_files_limit.ts";
import { cInt, PORT_AT } from "../sockets/datagram_socket_lookup.ts";
import { INFO } from "./own_sockets.ts";

const STDERR = 2;
const SHUT_RDWR = 2;
const AF_INET = 2;
const IPV4_MAPPED = "00000000000000000000ffff";

/** An accepted TCP connection of this process. */
export interface PeerConnection {
  /** The peer's IPv4 address or its /64 of IPv6, in hexadecimal. */
  readonly network: string;
  /** The time since data was last sent or received. */
  readonly idleMs: number;
  /** Ends the connection, so that its server closes it. Call it before the event loop runs again. */
  shutDown(): void;
}

interface TimedConnection extends PeerConnection {
  readonly peerPort: number;
  /** The time since data was last sent. */
  readonly sentMsAgo: number;
}

/** Whether a descriptor below `number` is free. The kernel always gives out the lowest one. */
export function isDescriptorFreeBelow(number: number): boolean {
  return orElse(() => {
    const lowest = systemCall("copying a descriptor", "fcntl", STDERR, DUPLICATE_CLOSING, 0);
    closeSync(lowest);
    return lowest < number;
  }, false);
}

/** The connections at these local ports. By default it tries every descriptor up to the limit. */
export function peerConnections(
  ports: readonly number[],
  descriptors: Iterable<number> = everyDescriptor(),
): TimedConnection[] {
  const { getsockname, getsockopt, shutdown } = libc();
  const value = Buffer.alloc(INFO.receivedAt + 4);
  const found: TimedConnection[] = [];
  for (const fd of descriptors) {
    if (getsockname(fd, value, cInt(value.length)) !== 0 || !ports.includes(value.readUInt16BE(PORT_AT))) continue;
    if (getsockopt(fd, INFO.level, INFO.option, value, cInt(value.length)) !== 0) continue;
    const sentMsAgo = value.readUInt32LE(INFO.sentAt);
    const idleMs = Math.min(sentMsAgo, value.readUInt32LE(INFO.receivedAt));
    // A listener has no peer.
    if (!succeeds(() => systemCall("reading a peer's address", "getpeername", fd, value, cInt(value.length)))) continue;
    const peerPort = value.readUInt16BE(PORT_AT);
    found.push({
      network: networkIn(value),
      peerPort,
      idleMs,
      sentMsAgo,
      shutDown: () => void shutdown(fd, SHUT_RDWR),
    });
  }
  return found;
}

function* everyDescriptor(): Generator<number> {
  for (let fd = descriptorLimit() - 1; fd >= 0; fd--) yield fd;
}

/** `address` is a `sockaddr_in` or a `sockaddr_in6`. */
function networkIn(address: Buffer): string {
  if (address.readUInt16LE(0) === AF_INET) return address.toString("hex", 4, 8);
  const ipv6 = address.toString("hex", 8, 24);
  return ipv6.startsWith(IPV4_MAPPED) ? ipv6.slice(IPV4_MAPPED.length) : ipv6.slice(0, 16);
}
