import { writeFileSync } from "node:fs";
import { systemCall } from "../ffi/system_call.ts";
import { ownedFile } from "../files/owned_file.ts";

// The constants of linux/socket.h, linux/sockios.h and linux/route.h.
const AF_INET = 2;
const SOCK_DGRAM = 2;
const SIOCADDRT = 0x890b;
const SIOCSIFADDR = 0x8916;
const SIOCSIFNETMASK = 0x891c;
const RTF_UP = 0x1;
const RTF_REJECT = 0x200;
/** The sizes and offsets of `struct ifreq` and `struct rtentry`. */
const INTERFACE = { bytes: 40, address: 16 };
const ROUTE = { bytes: 120, destination: 8, mask: 40, flags: 56 };

/** Gives the loopback device a second IPv4 address. A connection to that address also comes from it. */
export function addLocalAddress(address: string): void {
  for (const [request, value] of [[SIOCSIFADDR, address], [SIOCSIFNETMASK, "255.255.255.255"]] as const) {
    const argument = Buffer.alloc(INTERFACE.bytes);
    argument.write("lo:1");
    argument.set(socketAddress(value), INTERFACE.address);
    control(`adding the address ${address}`, request, argument);
  }
}

/** Keeps packets for an IPv4 network from taking the default route. Local addresses stay reachable. */
export function rejectRoute(network: string, mask: string): void {
  const argument = Buffer.alloc(ROUTE.bytes);
  argument.set(socketAddress(network), ROUTE.destination);
  argument.set(socketAddress(mask), ROUTE.mask);
  argument.writeUInt16LE(RTF_UP | RTF_REJECT, ROUTE.flags);
  control(`closing the route to ${network}`, SIOCADDRT, argument);
}

/** Lets every process of this network namespace listen below port 1024. */
export function allowLowPorts(): void {
  writeFileSync("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
}

/** Lets the group of this process open ICMP sockets in this network namespace, which `ping` needs without privileges. */
export function allowPings(): void {
  writeFileSync("/proc/sys/net/ipv4/ping_group_range", `${process.getgid!()} ${process.getgid!()}`);
}

function socketAddress(address: string): number[] {
  return [AF_INET, 0, 0, 0, ...address.split(".").map(Number)];
}

function control(attempted: string, request: number, argument: Uint8Array): void {
  using socket = ownedFile(systemCall(attempted, "socket", AF_INET, SOCK_DGRAM));
  systemCall(attempted, "ioctl", socket.fd, request, argument);
}
