import { existsSync, writeFileSync } from "node:fs";
import { packIp } from "../../../base/mod.ts";
import { systemCall } from "../ffi/system_call.ts";
import { ownedFile } from "../files/owned_file.ts";

// The constants of linux/socket.h, linux/sockios.h and linux/route.h.
const AF_INET = 2;
const AF_INET6 = 10;
const SOCK_DGRAM = 2;
const SIOCADDRT = 0x890b;
const SIOCSIFADDR = 0x8916;
const SIOCSIFNETMASK = 0x891c;
const SIOCGIFINDEX = 0x8933;
const RTF_UP = 0x1;
const RTF_GATEWAY = 0x2;
const RTF_REJECT = 0x200;
/** The sizes and offsets of `struct ifreq` and `struct rtentry`. */
const INTERFACE = { bytes: 40, address: 16 };
const ROUTE = { bytes: 120, destination: 8, mask: 40, flags: 56 };
/** The same for `struct in6_ifreq` and `struct in6_rtmsg`. */
const ADDRESS_6 = { bytes: 24, prefixLength: 16, device: 20 };
const ROUTE_6 = { bytes: 80, gateway: 32, prefixLength: 52, flags: 72, device: 76 };
const IPV6_DEFAULTS = "/proc/sys/net/ipv6/conf/default";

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

/**
 * Rejects the routes to IPv4 networks such as "10.0.0.0/8", and gives later devices no IPv6. A socket that is bound to a
 * device would pass a rejecting route of IPv6.
 */
export function closeNetworks(networks: readonly string[]): void {
  if (existsSync(IPV6_DEFAULTS)) writeFileSync(`${IPV6_DEFAULTS}/disable_ipv6`, "1");
  for (const network of networks) {
    const [address = "", bits] = network.split("/");
    const mask = -1 << 32 - Number(bits);
    rejectRoute(address, [24, 16, 8, 0].map((shift) => mask >>> shift & 255).join("."));
  }
}

/**
 * Makes later devices ignore router advertisements, and use a new IPv6 address at once. Returns false if the kernel has
 * no IPv6.
 */
export function configureIpv6ByHand(): boolean {
  if (!existsSync(IPV6_DEFAULTS)) return false;
  for (const name of ["accept_ra", "accept_dad", "disable_ipv6"]) writeFileSync(`${IPV6_DEFAULTS}/${name}`, "0");
  return true;
}

/** Gives a device an IPv6 address in a /64, and routes `networks`, such as "2000::/3", through `gateway`. */
export function addIpv6Routes(device: string, address: string, gateway: string, networks: readonly string[]): void {
  const named = Buffer.alloc(INTERFACE.bytes);
  named.write(device);
  control(`finding ${device}`, SIOCGIFINDEX, named);
  const index = named.readInt32LE(INTERFACE.address);
  const own = Buffer.concat([ipv6Bytes(address)], ADDRESS_6.bytes);
  own.writeUInt32LE(64, ADDRESS_6.prefixLength);
  own.writeInt32LE(index, ADDRESS_6.device);
  control(`adding the address ${address}`, SIOCSIFADDR, own, AF_INET6);
  for (const network of networks) {
    const [destination = "", prefixLength] = network.split("/");
    const route = Buffer.concat([ipv6Bytes(destination)], ROUTE_6.bytes);
    route.set(ipv6Bytes(gateway), ROUTE_6.gateway);
    route.writeUInt16LE(Number(prefixLength), ROUTE_6.prefixLength);
    route.writeUInt32LE(RTF_UP | RTF_GATEWAY, ROUTE_6.flags);
    route.writeInt32LE(index, ROUTE_6.device);
    control(`adding a route to ${network}`, SIOCADDRT, route, AF_INET6);
  }
}

/** Lets every process of this network namespace listen below port 1024. */
export function allowLowPorts(): void {
  writeFileSync("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
}

/** Lets the group of this process open ICMP sockets in this network namespace, which `ping` needs without privileges. */
export function allowPings(): void {
  writeFileSync("/proc/sys/net/ipv4/ping_group_range", `${process.getgid!()} ${process.getgid!()}`);
}

function ipv6Bytes(address: string): Buffer {
  return Buffer.from(packIp(address), "latin1");
}

function socketAddress(address: string): number[] {
  return [AF_INET, 0, 0, 0, ...address.split(".").map(Number)];
}

function control(attempted: string, request: number, argument: Uint8Array, family = AF_INET): void {
  using socket = ownedFile(systemCall(attempted, "socket", family, SOCK_DGRAM));
  systemCall(attempted, "ioctl", socket.fd, request, argument);
}
