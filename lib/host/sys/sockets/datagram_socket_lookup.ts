import { readdirSync } from "node:fs";
import { libc } from "../ffi/libc.ts";
import { type DatagramPlatform } from "../ffi/platform_table.ts";

/** A buffer size that fits any IP socket address. The largest, `struct sockaddr_in6`, has 28 bytes. */
const ADDRESS_BYTES = 32;
/** Where `struct sockaddr_in` and `sockaddr_in6` have the port, in network order. */
export const PORT_AT = 2;

/** Finds the descriptors of this process's UDP sockets on a port, which the runtime does not expose. */
export function datagramSocketsAt(port: number, platform: DatagramPlatform): number[] {
  return readdirSync(platform.descriptors).map(Number).filter((fd) => isDatagramSocketAt(fd, port, platform));
}

function isDatagramSocketAt(
  fd: number,
  port: number,
  { type: { level, option, datagram } }: DatagramPlatform,
): boolean {
  const type = cInt(0);
  if (libc().getsockopt(fd, level, option, type, cInt(4)) !== 0 || valueOf(type) !== datagram) return false;
  const address = new Uint8Array(ADDRESS_BYTES);
  if (libc().getsockname(fd, address, cInt(ADDRESS_BYTES)) !== 0) return false;
  return new DataView(address.buffer).getUint16(PORT_AT) === port;
}

/** Encodes a C `int`. All supported platforms are little-endian. */
export function cInt(value: number): Uint8Array {
  return new Uint8Array(new Uint32Array([value]).buffer);
}

function valueOf(bytes: Uint8Array): number {
  return new DataView(bytes.buffer).getUint32(0, true);
}
