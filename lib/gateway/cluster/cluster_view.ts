import type { CatalogInstance, Member } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { alignedDelayMs, Notifier, SECOND } from "../../base/mod.ts";
import { nameOwners, type NodeSettings, NUCLEUS, ownerOf } from "../../host/home/mod.ts";

/**
 * The polling interval for the members, and for the instances of a node without an agent. Neither has a change stream.
 */
const POLL_MS = 1 * SECOND;
const ASK_MS_MAX = 5 * SECOND;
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
  #state: ClusterState;
  #text = "";
  #agent: AgentClient | undefined;
  /** The latest list of the cluster's instances that the agent has streamed. */
  #watched: readonly CatalogInstance[] | undefined;
  readonly #wake = new Notifier();

  constructor(private readonly node: NodeSettings, private readonly stopping: AbortSignal) {
    this.#state = this.#alone();
  }

  get state(): ClusterState {
    return this.#state;
  }

  /** The connection to this node's agent, shared by all parts; undefined while none answers. Never offered to clients. */
  get agent(): AgentClient | undefined {
    return this.#agent;
  }

  /** Whether this node had an agent, and none runs now. The view then lacks services that exist. */
  get hasLostAgent(): boolean {
    return this.#state.self.id !== NO_ID && ownerOf({ service: NUCLEUS, number: undefined }) === undefined;
  }

  /** Resolves after the first poll, and goes on polling until the gateway stops. */
  async follow(): Promise<void> {
    let seen = this.#wake.count;
    await this.#poll();
    void (async () => {
      while (!this.stopping.aborted) {
        await this.#wake.after(seen, this.stopping, alignedDelayMs(POLL_MS));
        seen = this.#wake.count;
        if (!this.stopping.aborted) await this.#poll();
      }
      await this.#agent?.close();
    })();
  }

  async #poll(): Promise<void> {
    try {
      const agent = this.#agent ??= await this.#connect();
      this.#publish(agent === undefined ? this.#alone() : await this.#ask(agent));
    } catch {
      // Keep the last state if the agent restarts or hangs. The next poll finds out whether the agent has exited.
      void this.#agent?.close();
      this.#agent = undefined;
    }
  }

  async #connect(): Promise<AgentClient | undefined> {
    if (ownerOf({ service: NUCLEUS, number: undefined }) === undefined) return undefined;
    const agent = await connectToAgent({ timeoutMs: ASK_MS_MAX });
    this.#watched = undefined;
    void this.#watch(agent);
    return agent;
  }

  async #watch(agent: AgentClient): Promise<void> {
    try {
      for await (const instances of agent.watch()) {
        this.#watched = instances;
        this.#wake.notify();
      }
    } catch {
      // Ignore the broken stream of instances. The next poll connects to the agent again.
    }
    if (this.#agent === agent) this.#agent = undefined;
    await agent.close();
  }

  async #ask(agent: AgentClient): Promise<ClusterState> {
    const [members, { services }] = await Promise.all([agent.members(), agent.status()]);
    const self = members.find(({ isSelf }) => isSelf)!;
    // Ignore the streamed list while the network is off. Instances then do not announce themselves to the agent, so the
    // stream is up to five seconds late.
    const watched = self.address === "" ? undefined : this.#watched;
    return {
      hasAgent: true,
      self,
      members,
      instances: watched ?? await agent.discover(),
      deployed: services.filter(({ state }) => state !== "stopped").map(({ name }) => name),
      sleeping: services.filter(({ state }) => state === "idle").map(({ name }) => name),
      stopped: services.filter(({ state }) => state === "stopped").map(({ name }) => name),
    };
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
