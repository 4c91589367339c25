import { closeSync } from "node:fs";
import { ipText, packIp } from "../../../base/mod.ts";
import { cInt } from "./datagram_socket_lookup.ts";
import { errnoName } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";

const AF_INET = 2;
const AF_INET6 = 10;
/** `SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC` */
const SOCKET_TYPE = 2 | 0o4000 | 0o2000000;
const IPV6_ONLY = { level: 41, option: 26 };
/** `struct sockaddr_in` has family, port and the address at 4; `sockaddr_in6` has the address at 8. */
const ADDRESS_BYTES = { [AF_INET]: 16, [AF_INET6]: 28 } as const;
const IPV4_MAPPED = packIp("::ffff:0:0").slice(0, 12);

/** A Linux UDP socket created outside the runtime, so that only io_uring reads from it. */
export class RawDatagramSocket {
  readonly fd: number;
  readonly port: number;
  readonly #family: keyof typeof ADDRESS_BYTES;
  readonly #address: Uint8Array;

  /** `host` is an IP address. Throws an error with the system's `code`, as the runtime's sockets do. */
  constructor(host: string, port: number, isIpv6Only: boolean) {
    this.#family = host.includes(":") ? AF_INET6 : AF_INET;
    const address = this.#address = new Uint8Array(ADDRESS_BYTES[this.#family]);
    this.#setAddress(port, host);
    const fd = this.fd = libc().socket(this.#family, SOCKET_TYPE, 0);
    if (fd >= 0 && this.#family === AF_INET6) {
      libc().setsockopt(fd, IPV6_ONLY.level, IPV6_ONLY.option, cInt(Number(isIpv6Only)), 4);
    }
    if (fd < 0 || libc().bind(fd, address, address.length) !== 0) {
      const code = errnoName(libc().errno());
      if (fd >= 0) closeSync(fd);
      throw Object.assign(new Error(`bind ${code} ${host}`), { code });
    }
    libc().getsockname(fd, address, cInt(address.length));
    this.port = portAt(address, 0);
  }

  /** Sends a datagram, and returns whether the kernel accepted it. */
  send(datagram: Uint8Array, port: number, host: string): boolean {
    if (!this.#setAddress(port, host)) return false;
    return libc().sendto(this.fd, datagram, datagram.length, 0, this.#address, this.#address.length) >= 0;
  }

  close(): void {
    closeSync(this.fd);
  }

  /** Fills the address buffer. Returns false for an IPv6 host on an IPv4 socket. */
  #setAddress(port: number, host: string): boolean {
    const address = this.#address;
    const packed = packIp(host);
    if (this.#family === AF_INET && packed.length !== 4) return false;
    const ip = this.#family === AF_INET6 && packed.length === 4 ? IPV4_MAPPED + packed : packed;
    address[0] = this.#family;
    address[2] = port >> 8;
    address[3] = port;
    for (let at = 0; at < ip.length; at++) address[(ip.length === 4 ? 4 : 8) + at] = ip.charCodeAt(at);
    return true;
  }
}

/** The port of the `struct sockaddr` that begins at `at`. */
export function portAt(bytes: Uint8Array, at: number): number {
  return bytes[at + 2]! << 8 | bytes[at + 3]!;
}

/** The IP address of the `struct sockaddr` that begins at `at`, spelled as the runtime does. */
export function hostAt(bytes: Uint8Array, at: number): string {
  if (bytes[at] === AF_INET) return `${bytes[at + 4]}.${bytes[at + 5]}.${bytes[at + 6]}.${bytes[at + 7]}`;
  const ip = String.fromCharCode(...bytes.subarray(at + 8, at + 24));
  return ip.startsWith(IPV4_MAPPED) ? `::ffff:${ipText(ip.slice(IPV4_MAPPED.length))}` : ipText(ip);
}
