import { BlockList, isIP } from "node:net";

/** `[gateway] trusted_proxies`: the addresses whose `X-Forwarded-*` headers the gateway believes. */
export class TrustedProxies {
  /** The trusted ranges; undefined if there are none. */
  readonly #list: BlockList | undefined;

  /** Each range is an IP address or a CIDR block. */
  constructor(ranges: readonly string[]) {
    if (ranges.length === 0) return;
    this.#list = new BlockList();
    for (const [address = "", bits] of ranges.map((range) => range.split("/"))) {
      if (bits === undefined) this.#list.addAddress(address, familyOf(address));
      else this.#list.addSubnet(address, Number(bits), familyOf(address));
    }
  }

  has(address: string): boolean {
    return this.#list?.check(address, familyOf(address)) === true;
  }

  /** The client behind a trusted peer: the last entry of X-Forwarded-For that is no trusted proxy. A client can forge those before. */
  clientOf(peer: string, forwardedFor: string): string {
    let client = peer;
    for (const entry of forwardedFor.split(",").reverse()) {
      const address = plainAddress(entry.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, "$1$2"));
      if (isIP(address) === 0 || !this.has(client)) break;
      client = address;
    }
    return client;
  }
}

/** Converts an IPv4-mapped IPv6 address to IPv4, and returns any other unchanged. */
export function plainAddress(address: string): string {
  return address.startsWith("::ffff:") && address.includes(".") ? address.slice("::ffff:".length) : address;
}

function familyOf(address: string): "ipv4" | "ipv6" {
  return address.includes(":") ? "ipv6" : "ipv4";
}
