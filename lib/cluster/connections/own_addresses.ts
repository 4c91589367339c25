import { networkInterfaces } from "node:os";
import { ANY_HOSTS } from "../../base/mod.ts";

/** The maximum number of addresses that a node advertises. A node record holds no more. */
export const ADDRESSES_MAX = 8;

/** The maximum total length of the advertised addresses, so that the node record fits into a datagram. */
const ADDRESSES_LENGTH_MAX = 256;

const LOOPBACK = "127.0.0.1";

/**
 * Returns the hosts at which other nodes may reach this node, best first: the configured addresses, else the listen
 * address, else the addresses of the network interfaces, IPv4 before IPv6. Omits link-local addresses (fe80::, with a
 * zone). On a machine without a network, returns only loopback.
 */
export function ownAddresses(
  settings: { readonly host: string; readonly addresses?: readonly string[] | undefined },
): string[] {
  if (settings.addresses !== undefined) return settings.addresses.slice(0, ADDRESSES_MAX);
  if (!ANY_HOSTS.has(settings.host)) return [settings.host];
  const usable = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
    .filter(({ address, internal }) => !internal && !/^fe[89ab]/i.test(address));
  const { IPv4 = [], IPv6 = [] } = Object.groupBy(usable, ({ family }) => family);
  const sorted = settings.host === "::" ? [...IPv4, ...IPv6] : IPv4;
  const found = [...new Set(sorted.map(({ address }) => address))];
  return found.length === 0 ? [LOOPBACK] : fitting(found);
}

/** Whether these are the addresses of a machine that has no network now. */
export function isLoopbackOnly(addresses: readonly string[]): boolean {
  return addresses.every((address) => address === LOOPBACK);
}

/** Returns the longest prefix of `addresses` that fits into a node record. */
function fitting(addresses: readonly string[]): string[] {
  let length = 0;
  const until = addresses.findIndex((address) => (length += address.length) > ADDRESSES_LENGTH_MAX);
  return addresses.slice(0, until === -1 ? ADDRESSES_MAX : Math.min(until, ADDRESSES_MAX));
}
