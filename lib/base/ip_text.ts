/** The highest number of a port. */
export const PORT_MAX = 65_535;
const ZEROS = "\0".repeat(16);

/** Packs a valid IP address into a string of 4 or 16 characters, one for each byte. */
export function packIp(host: string): string {
  if (host.includes(":")) {
    const [head = "", tail = ""] = host.replace(/%.*/, "").split("::")
      .map((half) => half === "" ? "" : half.split(":").map(packGroup).join(""));
    return head + ZEROS.slice(head.length + tail.length) + tail;
  }
  // Avoid `split`, because this runs for every datagram.
  let ip = 0;
  let part = 0;
  for (let at = 0; at < host.length; at++) {
    const digit = host.charCodeAt(at) - 0x30;
    if (digit < 0) ip = ip << 8 | part;
    part = digit < 0 ? 0 : part * 10 + digit;
  }
  return String.fromCharCode(ip >> 16, ip >> 8 & 0xff, ip & 0xff, part);
}

function packGroup(group: string): string {
  if (group.includes(".")) return packIp(group);
  const value = parseInt(group, 16);
  return String.fromCharCode(value >> 8, value & 0xff);
}

/** Formats a result of `packIp` in the canonical text form (RFC 5952). */
export function ipText(ip: string): string {
  if (ip.length === 4) return `${ip.charCodeAt(0)}.${ip.charCodeAt(1)}.${ip.charCodeAt(2)}.${ip.charCodeAt(3)}`;
  const group = (at: number): string => (ip.charCodeAt(2 * at) << 8 | ip.charCodeAt(2 * at + 1)).toString(16);
  const full = `:${Array.from({ length: 8 }, (_, at) => group(at)).join(":")}:`;
  const [zeros] = (full.match(/:0(?::0)+:/g) ?? []).sort((one, other) => other.length - one.length);
  return (zeros === undefined ? full : full.replace(zeros, "::")).replace(/^:(?!:)|(?<!:):$/g, "");
}

/** Joins a host and a port: "192.0.2.7:9043", "[2001:db8::7]:9043", "example.org:9043". */
export function formatAddress(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The wildcard addresses. A socket bound to one of them listens on all addresses of its machine. */
export const ANY_HOSTS: ReadonlySet<string> = new Set(["0.0.0.0", "::"]);

const PRIVATE =
  /^(?:10\.|127\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|169\.254\.|::1$|f[cd][0-9a-f]{2}:|fe[89ab][0-9a-f]:)/i;

/** Whether the internet does not route to this IP address: RFC 1918, RFC 6598 (CGNAT), loopback, link-local and unique local. */
export function isPrivateAddress(host: string): boolean {
  return PRIVATE.test(host);
}

/**
 * Converts an IPv4-mapped address such as "::ffff:192.0.2.7", which IPv6 sockets report, to plain IPv4. Returns other
 * hosts unchanged.
 */
export function plainHost(host: string): string {
  return /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(host)?.[1] ?? host;
}

/** Whether an address is loopback, also in the IPv4-mapped form ::ffff:7f00:1 of the kernel's tables. */
export function isLoopback(host: string): boolean {
  return /^(?:127\.|::1$|::ffff:7f[0-9a-f]{2}:)/.test(host);
}
