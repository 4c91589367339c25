import { networkInterfaces } from "node:os";
import { ANY_HOSTS, orElse } from "../../../base/mod.ts";

/** The maximum number of interfaces used. On a machine with more, most belong to containers. */
export const INTERFACES_MAX = 16;

/** The IPv4 addresses of this machine's interfaces, loopback last; none when the system does not say. */
export function ownInterfaces(): string[] {
  const infos = Object.values(askSystem()).flatMap((infos) => infos ?? []);
  const addresses = infos.filter(({ family }) => family === "IPv4");
  const outer = addresses.filter(({ internal }) => !internal);
  const inner = addresses.filter(({ internal }) => internal);
  return [...new Set([...outer.slice(0, INTERFACES_MAX), ...inner.slice(0, 1)].map(({ address }) => address))];
}

/**
 * Returns `MulticastOptions.interfaces` for a node that listens at `host`. For an IPv6 address, that is the IPv4 address
 * of the same interface, if it has one.
 */
export function interfacesAt(host: string): string[] | undefined {
  if (ANY_HOSTS.has(host)) return undefined;
  if (!host.includes(":")) return [host];
  const infos = Object.values(askSystem()).find((infos) => infos?.some(({ address }) => address === host)) ?? [];
  return infos.filter(({ family }) => family === "IPv4").slice(0, 1).map(({ address }) => address);
}

/** Returns the network interfaces, or none if the call fails, as when the process is out of file descriptors. */
function askSystem(): ReturnType<typeof networkInterfaces> {
  return orElse(networkInterfaces, {}); // asked again with the next hello
}
