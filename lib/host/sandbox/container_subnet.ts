import { textIfReadable } from "../sys/mod.ts";

/** The first three numbers of a container's addresses, unless the machine has a route there. */
export const USUAL_SUBNET = "10.0.2";
/** Private ranges come first, because many images trust a proxy only there. The last one is reserved for benchmarks. */
const SUBNETS: readonly string[] = [USUAL_SUBNET, "172.29.254", "192.168.254", "10.254.254", "198.19.254"];
const SUBNET_BITS = 24;
/** A wider route is a default route, which a VPN often splits in halves. */
const ROUTE_BITS_MIN = 8;

/**
 * Returns a subnet for a container that hides no address or route of the machine. `routes` is the kernel's `fib_trie`,
 * which unlike its `route` has the local addresses and the tables of VPNs.
 */
export function freeSubnet(routes: string = textIfReadable("/proc/net/fib_trie") ?? ""): string {
  const taken = [...routes.matchAll(/\|-- ([\d.]+)((?:\s+\/\d+ .*)+)/g)].flatMap(([, address = "", lines = ""]) =>
    [...lines.matchAll(/\/(\d+) /g)].map(([, bits]) => ({ address, bits: Number(bits) }))
  ).filter(({ bits }) => bits >= ROUTE_BITS_MIN);
  const isFree = (subnet: string): boolean =>
    taken.every(({ address, bits }) =>
      (numberOf(address) ^ numberOf(`${subnet}.0`)) >>> 32 - Math.min(bits, SUBNET_BITS) !== 0
    );
  return SUBNETS.find(isFree) ?? USUAL_SUBNET;
}

function numberOf(address: string): number {
  return address.split(".").reduce((sum, part) => sum << 8 | Number(part), 0);
}
