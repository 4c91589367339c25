import { type CellError, notStartedError, sum } from "../../base/mod.ts";
import { type ClusterMember, type GossipNode, type NodeRecord, targetOf } from "../gossip/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import { type CatalogInstance, isOlderNode, type Member, olderNodesText } from "../../service/agent_api/mod.ts";
import { type PeerApi, peerClient } from "../peer_api/mod.ts";
import { type PeerPool, rankRelays, RELAYS_PER_NODE } from "../connections/mod.ts";
import { catalogInstance } from "./instance_from_catalog.ts";
import { memberSummary } from "./member_summary.ts";

/** A view of the other nodes and their instances, from gossip, with clients for their agents. */
export class RemoteNodes {
  /** The number of NAT remappings by node id; see `CatalogInstance.remappings`. */
  readonly #remappings = new Map<string, number>();

  /** The `gossip` function throws until gossip has started. */
  constructor(
    private readonly gossip: () => Pick<GossipNode, "members" | "member" | "catalog" | "id">,
    private readonly peers: Pick<PeerPool, "of">,
    /** Returns the remembered members that are not among those `present` in gossip. */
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

  /** Returns the instances on other nodes, limited to `service` if it is given. */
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

  /** Records that this node's router has dropped its connections to a member. */
  noteRemapping(node: string): void {
    this.#remappings.set(node, (this.#remappings.get(node) ?? 0) + 1);
  }

  /**
   * Returns the members that relay connections to `node`, possibly including this node. Empty unless `node` is behind
   * NAT.
   */
  relaysOf(node: string): NodeRecord[] {
    if (this.gossip().member(node)?.record.isBehindRouter !== true) return [];
    return rankRelays(this.gossip().members(), node).slice(0, RELAYS_PER_NODE);
  }

  /** Returns the names of all services in the catalog, which may include this node's services. */
  services(): string[] {
    return this.gossip().catalog.services();
  }

  /** Reports whether another node has an instance of `service`. */
  hasInstance(service: string): boolean {
    return this.gossip().catalog.entries(service).some(({ node }) => node !== this.gossip().id);
  }

  /** Returns the ids of the other nodes that have instances of a species. */
  sourcesOf(species: string): string[] {
    const { catalog, id } = this.gossip();
    const others = catalog.all().filter((entry) => entry.species === species && entry.node !== id);
    return [...new Set(others.map(({ node }) => node))];
  }

  /** Returns the ids of the other nodes that are alive. */
  living(): string[] {
    return this.#idsIn("alive");
  }

  /**
   * Returns the ids of the other nodes that are alive or suspect. A node is briefly suspect whenever its agent
   * restarts.
   */
  present(): string[] {
    return this.#idsIn("alive", "suspect");
  }

  /** Returns the name in a member's certificate, or undefined for an unknown node. */
  nameOf(node: string): string | undefined {
    return this.gossip().member(node)?.record.name;
  }

  /** Returns the id of the live node with this name, which may be this node. */
  ownerOfName(name: string): string | undefined {
    const isHere = ({ state }: ClusterMember) => state === "alive" || state === "suspect";
    return this.gossip().members().find((member) => member.record.name === name && isHere(member))?.id;
  }

  /**
   * Returns a client for a member's agent. Throws UNAVAILABLE if the node is not a member, or has not been seen since
   * this agent started. For `isBulk`, see `PeerPool.of`.
   */
  agentOf(node: string, isBulk = false): PeerApi {
    const member = this.gossip().member(node);
    const refusal = this.refusalOf(node);
    if (refusal !== undefined) return peerClient(node, () => Promise.reject(refusal));
    if (member !== undefined) return this.peers.of(targetOf(member.record), isBulk, member.record.name);
    const missing = this.missing(new Set()).find(({ id }) => id === node);
    const why = missing === undefined
      ? `${shortId(node)}: it is no member of the cluster`
      : `${missing.name}: it has not been seen since this agent started`;
    throw notStartedError("UNAVAILABLE", `reaching node ${why}`);
  }

  /** Returns the error of every call to or from a member that is too old. To its callers it looks like a partition. */
  refusalOf(node: string): CellError | undefined {
    const record = this.gossip().member(node)?.record;
    return record && isOlderNode(record) ? notStartedError("UNAVAILABLE", olderNodesText([record])!) : undefined;
  }

  #idsIn(...states: ClusterMember["state"][]): string[] {
    return this.gossip().members().filter(({ isSelf, state }) => !isSelf && states.includes(state)).map(({ id }) => id);
  }

  /**
   * Returns the relays to `node` for local callers. If this node is a relay, its address is replaced by `localHost`,
   * because a public address behind the provider's NAT is unreachable from inside.
   */
  #relaysForCallers(node: string): NodeRecord[] {
    return this.relaysOf(node).map((relay) =>
      relay.nodeId === this.gossip().id ? { ...relay, addresses: [this.localHost] } : relay
    );
  }
}
