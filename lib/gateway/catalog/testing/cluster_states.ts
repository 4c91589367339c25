/** Made-up cluster states, for the tests of the catalog. Their addresses are those reserved for documentation. */
import type { CatalogInstance, Member } from "../../../service/agent_api/mod.ts";
import type { ListenAddress } from "../../../host/home/mod.ts";
import type { ClusterState } from "../../cluster/cluster_view.ts";
import { type Listing, listingOf } from "../service_listing.ts";

/** A node, and the services of its instances. */
export interface FakeNode extends Partial<Member> {
  readonly name: string;
  /** Of its gateway. @default 8080 at the node's address */
  readonly gateway?: ListenAddress | false;
  readonly runs?: readonly (string | Partial<CatalogInstance> & { service: string })[];
}

/** The listing at the first of the nodes. Node N has the address 192.0.2.N unless it says otherwise. */
export function listed(nodes: readonly FakeNode[], state: Partial<ClusterState> = {}): Listing {
  const members = nodes.map((node, index): Member => ({
    id: (index + 1).toString(16).padStart(32, "0"),
    address: `192.0.2.${index + 1}:9043`,
    state: "alive",
    sinceMs: 0,
    region: "eu",
    zone: "a",
    version: "0.1.0",
    instances: 0,
    isAuthority: false,
    isSelf: index === 0,
    ...node,
  }));
  const instances = members.flatMap(({ id, name, region, zone }, index) =>
    (nodes[index]!.runs ?? []).map((one, number): CatalogInstance => {
      const given = typeof one === "string" ? { service: one } : one;
      const usual = { species: "", release: 1, health: "up" as const, load: 0, endpoints: [] };
      return { instance: `${given.service}@${number + 1}`, node: name, nodeId: id, region, zone, ...usual, ...given };
    })
  );
  const gateways = nodes.flatMap(({ gateway = { host: "0.0.0.0", port: 8080 } }, index) =>
    gateway === false ? [] : [[members[index]!.id, gateway] as const]
  );
  const whole = {
    hasAgent: true,
    self: members[0]!,
    members,
    instances,
    deployed: [],
    sleeping: [],
    stopped: [],
    ...state,
  };
  const callable = new Set([...instances.map(({ service }) => service), ...whole.deployed]);
  callable.delete("gateway");
  return listingOf(whole, { gateways: new Map(gateways), ownName: "gateway", callable });
}
