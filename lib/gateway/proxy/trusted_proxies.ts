import { isIP } from "node:net";
import { AddressRanges } from "../../service/http_settings/mod.ts";

/** `[gateway] trusted_proxies`: the addresses whose `X-Forwarded-*` headers the gateway believes. */
export class TrustedProxies extends AddressRanges {
  /** The client behind a trusted peer: the last entry of X-Forwarded-For that is no trusted proxy. A client can forge those before. */
  clientOf(peer: string, forwardedFor: string): string {
    let client = peer;
    for (const address of lastFirst(forwardedFor)) {
      if (isIP(address) === 0 || !this.has(client)) break;
      client = address;
    }
    return client;
  }

  /** Whether a trusted proxy has written something like "unknown" for its client. `clientOf` then returns the proxy. */
  hidesClient(forwardedFor: string): boolean {
    const client = lastFirst(forwardedFor).find((address) => isIP(address) === 0 || !this.has(address));
    return client !== undefined && isIP(client) === 0;
  }
}

/** Converts an IPv4-mapped IPv6 address to IPv4, and returns any other unchanged. */
export function plainAddress(address: string): string {
  return address.startsWith("::ffff:") && address.includes(".") ? address.slice("::ffff:".length) : address;
}

/** The entries of X-Forwarded-For without brackets and ports, the last one first. */
function lastFirst(forwardedFor: string): string[] {
  return forwardedFor.split(",").reverse()
    .map((entry) => plainAddress(entry.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, "$1$2")));
}
