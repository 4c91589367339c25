import { CellError, sum } from "../../base/mod.ts";
import { type ClusterMember, type GossipNode, type NodeRecord, targetOf } from "../gossip/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import type { CatalogInstance, Member } from "../../service/agent_api/mod.ts";
import type { PeerApi } from "../peer_api/mod.ts";
import { type PeerPool, rankRelays, RELAYS_PER_NODE } from "../connections/mod.ts";
import { catalogInstance } from "./instance_from_catalog.ts";
import { memberSummary } from "./member_summary.ts";

/** The other nodes, as the gossip knows them, and how they are spoken to. */
export class RemoteNodes {
  /** By node id; see `CatalogInstance.remappings`. */
  readonly #remappings = new Map<string, number>();

  /** `gossip` throws before there is any. */
  constructor(
    private readonly gossip: () => Pick<GossipNode, "members" | "member" | "catalog" | "id">,
    private readonly peers: Pick<PeerPool, "of">,
    /** Members that this node knows and gossip does not, beside those that it does. */
    readonly missing: (present: ReadonlySet<string>) => readonly Member[] = () => [],
    /** Where the processes of this node reach its agent's port. */
    private readonly localHost = "127.0.0.1",
  ) {}

  members(): Member[] {
    const counts = new Map<string, number>();
    for (const { node } of this.gossip().catalog.all()) counts.set(node, (counts.get(node) ?? 0) + 1);
    const others = this.gossip().members().filter(({ isSelf }) => !isSelf);
    const present = new Set(others.map(({ id }) => id));
    return [...others.map((member) => memberSummary(member, counts.get(member.id) ?? 0)), ...this.missing(present)];
  }

  /** Their instances; of one service when it is named. */
  instances(service?: string): CatalogInstance[] {
    const { catalog, id } = this.gossip();
    const entries = service === undefined ? catalog.all() : catalog.entries(service);
    const relays = new Map<string, NodeRecord[]>();
    return entries.flatMap((entry) => {
      const member = entry.node === id ? undefined : this.gossip().member(entry.node);
      if (member === undefined) return [];
      if (!relays.has(member.id)) relays.set(member.id, this.#relaysForCallers(member.id));
      const instance = catalogInstance(entry, member, relays.get(member.id)!);
      const remappings = sum(
        [member.record, ...relays.get(member.id)!].map(({ nodeId }) => this.#remappings.get(nodeId) ?? 0),
      );
      return [remappings === 0 ? instance : { ...instance, remappings }];
    });
  }

  /** This node's router has forgotten its connections to a member. */
  noteRemapping(node: string): void {
    this.#remappings.set(node, (this.#remappings.get(node) ?? 0) + 1);
  }

  /** The members that carry connections to a node, this one included; none unless the node is behind a router. */
  relaysOf(node: string): NodeRecord[] {
    if (this.gossip().member(node)?.record.isBehindRouter !== true) return [];
    return rankRelays(this.gossip().members(), node).slice(0, RELAYS_PER_NODE);
  }

  /** Names of the services that they have; what this node offers may be among them. */
  services(): string[] {
    return this.gossip().catalog.services();
  }

  /** Whether one of them has an instance of a service. */
  hasInstance(service: string): boolean {
    return this.gossip().catalog.entries(service).some(({ node }) => node !== this.gossip().id);
  }

  /** Ids of those that have instances of a species. */
  sourcesOf(species: string): string[] {
    const sources = new Set(this.gossip().catalog.entriesOfSpecies(species).map(({ node }) => node));
    sources.delete(this.gossip().id);
    return [...sources];
  }

  /** Ids of those that live. */
  living(): string[] {
    return this.#idsIn("alive");
  }

  /** Ids of those that may answer. A node is suspected for a moment whenever its agent restarts. */
  present(): string[] {
    return this.#idsIn("alive", "suspect");
  }

  /** The name that a member's certificate gives it; undefined of one that is not known. */
  nameOf(node: string): string | undefined {
    return this.gossip().member(node)?.record.name;
  }

  /** The id of the node, this one included, that has this name and lives. */
  ownerOfName(name: string): string | undefined {
    const isHere = ({ state }: ClusterMember) => state === "alive" || state === "suspect";
    return this.gossip().members().find((member) => member.record.name === name && isHere(member))?.id;
  }

  /** The methods of a member's agent. Throws UNAVAILABLE for a node that is none, and for one that is off. */
  agentOf(node: string): PeerApi {
    const member = this.gossip().member(node);
    if (member !== undefined) return this.peers.of(targetOf(member.record));
    const missing = this.missing(new Set()).find(({ id }) => id === node);
    const why = missing === undefined
      ? `${shortId(node)}: it is no member of the cluster`
      : `${missing.name}: it was not heard of since this agent began`;
    throw new CellError("UNAVAILABLE", `reaching node ${why}`, { data: { started: false } });
  }

  #idsIn(...states: ClusterMember["state"][]): string[] {
    return this.gossip().members().filter(({ isSelf, state }) => !isSelf && states.includes(state)).map(({ id }) => id);
  }

  /** Callers reach this node's own relay at `localHost`: a public address that the provider translates does not work from inside. */
  #relaysForCallers(node: string): NodeRecord[] {
    return this.relaysOf(node).map((relay) =>
      relay.nodeId === this.gossip().id ? { ...relay, addresses: [this.localHost] } : relay
    );
  }
}
