import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";

/**
 * Returns a text that is equal for the members behind one router; undefined for a member that is behind none. From
 * outside, such members have the router's address. From inside, they are heard directly and share a subnet.
 */
export function routerOf(
  { record, mappedAddress, isHeardDirectly }: Pick<ClusterMember, "mappedAddress" | "isHeardDirectly"> & {
    readonly record: Pick<NodeRecord, "addresses" | "isBehindRouter">;
  },
): string | undefined {
  if (!record.isBehindRouter) return undefined;
  if (mappedAddress !== undefined) return mappedAddress.replace(/:\d+$/, "");
  const address = record.addresses[0]!;
  const subnet = address.includes(":") ? address.split("::")[0]!.split(":", 4) : address.split(".", 3);
  return `${isHeardDirectly ? "heard" : "unheard"} ${subnet.join(".")}`;
}
