import { ipText, packIp } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";

/** An IP address and a port as packets carry them: 4 or 16 bytes, then 2. */
export type Address = Binary;

/** The version of IP. */
export type Family = 4 | 6;

/** The routing scope of an address. "none" means not a single machine: unspecified, multicast, reserved, or port 0. */
export type Scope = "none" | "loopback" | "private" | "public";

/** The length of an address of each family. */
export const ADDRESS_BYTES = { 4: 6, 6: 18 } as const;

const LOOPBACK_6 = packIp("::1");

/** The family of an address. */
export function familyOf(address: Address): Family {
  return address.length === ADDRESS_BYTES[4] ? 4 : 6;
}

/** The address without its port. */
export function ipOf(address: Address): Binary {
  return address.slice(0, -2);
}

/** Returns the /24 or /64 of an address: the range that one customer of a provider can fill with nodes. */
export function subnetOf(address: Address): Binary {
  return address.slice(0, familyOf(address) === 4 ? 3 : 8);
}

/** The port of an address. */
export function portOf(address: Address): number {
  return address.charCodeAt(address.length - 2) << 8 | address.charCodeAt(address.length - 1);
}

/** An IP address with a port. */
export function withPort(ip: Binary, port: number): Address {
  return ip + String.fromCharCode(port >> 8, port & 0xff);
}

/** Classifies an address as loopback, private, public or unusable. */
export function scopeOf(address: Address): Scope {
  if (portOf(address) === 0) return "none";
  const first = address.charCodeAt(0);
  const second = address.charCodeAt(1);
  if (familyOf(address) === 6) {
    if (first === 0) return address.startsWith(LOOPBACK_6) ? "loopback" : "none";
    if ((first & 0xfe) === 0xfc) return "private";
    // Treat link-local and multicast addresses as unusable. A link-local address cannot be reached without knowing its
    // interface.
    return first >= 0xfe ? "none" : "public";
  }
  if (first === 127) return "loopback";
  if (first === 0 || first >= 224) return "none";
  const isPrivate = first === 10 || (first === 172 && second >> 4 === 1) || (first === 192 && second === 168) ||
    (first === 169 && second === 254) || (first === 100 && second >> 6 === 1);
  return isPrivate ? "private" : "public";
}

/**
 * Reports whether to accept the address `told` from a node at `reporter`. A node on the internet must not be able to
 * direct packets to this machine or its private network.
 */
export function mayTell(reporter: Address, told: Address): boolean {
  const scope = scopeOf(told);
  if (scope === "none" || scope === "public") return scope === "public";
  return scopeOf(reporter) === "loopback" || (scope === "private" && scopeOf(reporter) === "private");
}

/** Converts a textual IP address, which must be valid, and a port to compact form. */
export function packAddress(host: string, port: number): Address {
  return withPort(packIp(host), port);
}

/** Returns an address's IP as text. */
export function hostOf(address: Address): string {
  return ipText(ipOf(address));
}

/** Formats an address as "192.0.2.7:9045" or "[2001:db8::7]:9045". */
export function addressText(address: Address): string {
  return `${familyOf(address) === 4 ? hostOf(address) : `[${hostOf(address)}]`}:${portOf(address)}`;
}
