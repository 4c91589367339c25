import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";

/**
 * Returns a text that is equal for the members behind one router; undefined for a member that is behind none. From
 * outside, such members have the router's address. From inside, they are heard directly and share a subnet.
 * A member in the subnet of one of the `reachable` addresses has only a firewall of its own.
 */
export function routerOf(
  { record, mappedAddress, isHeardDirectly }: Pick<ClusterMember, "mappedAddress" | "isHeardDirectly"> & {
    readonly record: Pick<NodeRecord, "addresses" | "isBehindRouter">;
  },
  reachable: readonly string[] = [],
): string | undefined {
  if (!record.isBehindRouter) return undefined;
  if (mappedAddress !== undefined) return mappedAddress.replace(/:\d+$/, "");
  const subnet = subnetOf(record.addresses[0]!);
  if (reachable.some((address) => subnetOf(address) === subnet)) return undefined;
  return `${isHeardDirectly ? "heard" : "unheard"} ${subnet}`;
}

function subnetOf(address: string): string {
  return (address.includes(":") ? address.split("::")[0]!.split(":", 4) : address.split(".", 3)).join(".");
}
