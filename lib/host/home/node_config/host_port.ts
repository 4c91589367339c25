import { PORT_MAX } from "../../../base/mod.ts";
import { ipVersion } from "./ip_version.ts";

/** A host's name or address, and a port. */
export interface HostPort {
  /** The host name or IP address, without the brackets of IPv6. */
  readonly host: string;
  readonly port: number;
}

/** The maximum length of a DNS name. */
const HOST_LENGTH_MAX = 253;
const NAME_PATTERN = /^[A-Za-z0-9_](?:[A-Za-z0-9._-]*[A-Za-z0-9_])?\.?$/;

/** Whether `text` can be a host: a name, an IPv4 or an IPv6 address. */
export function isHost(text: string): boolean {
  return text.length <= HOST_LENGTH_MAX && (NAME_PATTERN.test(text) || ipVersion(text) === 6);
}

/**
 * Parses `HOST:PORT`, with an IPv6 address in brackets: `[fd00::1]:9043`. Undefined for invalid text and for port 0.
 */
export function parseHostPort(text: string): HostPort | undefined {
  const [, bracketed, plain, digits = ""] = /^(?:\[([^\]]*)\]|([^:[\]]*)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain ?? "";
  const port = Number(digits);
  if (port < 1 || port > PORT_MAX || !isHost(host)) return undefined;
  return bracketed !== undefined && ipVersion(bracketed) !== 6 ? undefined : { host, port };
}

/**
 * Returns the possible readings, as `HOST:PORT`, of an address that a user typed. The port and the brackets of an IPv6
 * address may be missing, so `fd00::7:9043` has two readings.
 */
export function meaningsOf(address: string, portByDefault: number): string[] {
  if (parseHostPort(address) !== undefined) return [address];
  const bare = /^\[(.*)\]$/.exec(address)?.[1] ?? address;
  if (ipVersion(bare) !== 6 && isHost(bare)) return [`${bare}:${portByDefault}`];
  const [, host = "", port = ""] = /^([^[\]]*):(\d+)$/.exec(address) ?? [];
  return [[bare, portByDefault], [host, port]]
    .filter(([host]) => ipVersion(`${host}`) === 6).map(([host, port]) => `[${host}]:${port}`)
    .filter((meaning) => parseHostPort(meaning) !== undefined);
}
