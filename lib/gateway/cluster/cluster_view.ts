import type { CatalogInstance, GatewayCluster, Member } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { Notifier, succeeds } from "../../base/mod.ts";
import { nameOwners, type NodeSettings, NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import { AgentFeed } from "../feed/mod.ts";

/** The placeholder for this node's id while its agent is not running. */
const NO_ID = "0".repeat(32);

/** The cluster at one moment. Never changed: a change makes a new object. */
export interface ClusterState {
  /** False while no agent answers. The state then has this node alone, with the instances that hold a name here. */
  readonly hasAgent: boolean;
  readonly self: Member;
  /** The members, including this node, sorted by name. */
  readonly members: readonly Member[];
  /** The instances of all nodes, including roles, sorted by service, node and instance. */
  readonly instances: readonly CatalogInstance[];
  /** Services that are deployed on this node and not stopped. They may have no instance until a call starts one. */
  readonly deployed: readonly string[];
  /** The deployed services that are scaled to zero because they get no calls. */
  readonly sleeping: readonly string[];
  /** Services of this node that `cell stop` has stopped. */
  readonly stopped: readonly string[];
}

/** The one view of the cluster that all parts of the gateway read. */
export class ClusterView {
  /** Notifies when `state` changes. The age of a member's state (`sinceMs`) does not count as a change. */
  readonly changed: Notifier = new Notifier();
  /** The stream from the agent, which also has the sites and the certificates. */
  readonly feed: AgentFeed;
  #state: ClusterState;
  #text = "";
  /** The part of the feed that `#state` was last made from. */
  #cluster: GatewayCluster | undefined;

  constructor(readonly node: NodeSettings, private readonly stopping: AbortSignal) {
    this.feed = new AgentFeed(stopping);
    this.#state = this.#alone();
  }

  get state(): ClusterState {
    return this.#state;
  }

  /** The connection to this node's agent, shared by all parts; undefined while none answers. Never offered to clients. */
  get agent(): AgentClient | undefined {
    return this.feed.agent;
  }

  /** Whether this node had an agent, and none runs now. The view then lacks services that exist. */
  get hasLostAgent(): boolean {
    return this.#state.self.id !== NO_ID && ownerOf({ service: NUCLEUS, number: undefined }) === undefined;
  }

  /** Resolves with the first state, and follows the agent until the gateway stops. */
  async follow(): Promise<void> {
    await this.feed.follow();
    void (async () => {
      for (const { changed } = this.feed; !this.stopping.aborted; await changed.after(changed.count, this.stopping)) {
        // Keep the last state if the names of this node cannot be read.
        succeeds(() => this.#update());
      }
    })();
  }

  #update(): void {
    const { isAbsent, state: { cluster } } = this.feed;
    if (isAbsent) this.#publish(this.#alone());
    else if (cluster !== undefined && cluster !== this.#cluster) this.#publish(stateOf(cluster));
    this.#cluster = cluster;
  }

  #alone(): ClusterState {
    const { id: node, region, zone } = this.node;
    const nodeId = this.#state?.self.id ?? NO_ID;
    const instances = nameOwners().filter(({ service }) => service !== NUCLEUS).map((owner): CatalogInstance => ({
      service: owner.service,
      instance: owner.instance,
      species: owner.species ?? "",
      release: owner.release ?? null,
      node,
      nodeId,
      region,
      zone,
      health: owner.broken === undefined ? "up" : "down",
      load: 0,
      endpoints: [`uds:${owner.socket}`],
    }));
    const self: Member = {
      name: node,
      id: nodeId,
      address: "",
      state: "alive",
      sinceMs: 0,
      region,
      zone,
      version: "",
      instances: instances.length,
      isAuthority: false,
      isSelf: true,
    };
    return { hasAgent: false, self, members: [self], instances, deployed: [], sleeping: [], stopped: [] };
  }

  #publish(state: ClusterState): void {
    const text = JSON.stringify(state, (key, value: unknown) => key === "sinceMs" ? undefined : value);
    if (text === this.#text) return;
    this.#text = text;
    this.#state = state;
    this.changed.notify();
  }
}

function stateOf({ members, instances, services }: GatewayCluster): ClusterState {
  return {
    hasAgent: true,
    self: members.find(({ isSelf }) => isSelf)!,
    members,
    instances,
    deployed: services.filter(({ state }) => state !== "stopped").map(({ name }) => name),
    sleeping: services.filter(({ state }) => state === "idle").map(({ name }) => name),
    stopped: services.filter(({ state }) => state === "stopped").map(({ name }) => name),
  };
}
