import { isIP } from "node:net";
import { ANY_HOSTS, ipText, isPrivateAddress, packIp } from "../../base/mod.ts";

/** The maximum number of a node's addresses of each family. More would not fit into a datagram with those of others. */
const FAMILY_ADDRESSES_MAX = 2;

/** The places where a node's public addresses may stand. */
export interface AddressSources {
  /** The host of the public HTTPS listener. */
  readonly listenHost: string;
  /** `[network] addresses`, the only place that can name the public side of a NAT. */
  readonly configured: readonly string[];
  readonly ofInterfaces: readonly string[];
}

/** The addresses at which visitors reach a node, IPv4 first: the public ones of the first source that has any. */
export function publicAddressesOf({ listenHost, configured, ofInterfaces }: AddressSources): string[] {
  const isEverywhere = ANY_HOSTS.has(listenHost);
  const found = [isEverywhere ? [] : [listenHost], configured, isEverywhere ? ofInterfaces : []]
    .map((hosts) => hosts.filter((host) => isIP(host) !== 0 && !isPrivateAddress(host)))
    .find((hosts) => hosts.length > 0) ?? [];
  const distinct = [...new Set(found.map((host) => ipText(packIp(host))))];
  return (listenHost === "::" ? [4, 6] : [isIP(listenHost) || 4]).flatMap((family) =>
    distinct.filter((host) => isIP(host) === family).slice(0, FAMILY_ADDRESSES_MAX)
  );
}
