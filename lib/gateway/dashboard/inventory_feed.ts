import { CellError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type { SiteRequests } from "../../service/agent_api/mod.ts";
import type { Grant } from "../access/mod.ts";
import type { Gateway } from "../context/mod.ts";
import type { ClusterPoller } from "../poller/mod.ts";
import { buildInventory } from "./build_inventory.ts";
import { InventoryCollector, type NodeInventory } from "./inventory_collector.ts";
import type { Inventory } from "./inventory_types.ts";
import { RequestHistory } from "./request_history.ts";

/** Supplies the pages of one gateway with their inventories, and the other gateways with its request counts. */
export class InventoryFeed {
  readonly #requests = new RequestHistory();
  readonly #collector = new InventoryCollector(
    (member) => this.poller.agentOf(member),
    (line) => this.gateway.log(line),
  );
  readonly #built = new WeakMap<Grant, { answers: readonly NodeInventory[]; inventory: Inventory }>();

  constructor(private readonly gateway: Gateway, private readonly poller: ClusterPoller) {}

  /** Ends a step of the graphs. */
  onStep(): void {
    this.#requests.add(this.gateway.requests.counts);
  }

  /** See `role_api.ts`. */
  recentRequests(): SiteRequests[] {
    const { service = NUCLEUS, node } = currentCall()!.caller;
    if (service === NUCLEUS && node === undefined) return this.#requests.recent;
    throw new CellError(
      "PERMISSION_DENIED",
      "only the agent and the commands of its node may read a gateway's requests",
    );
  }

  /** Asks the nodes, unless they were asked lately. */
  refresh(): Promise<void> {
    return this.#collector.refresh(this.gateway.view.state.members, performance.now());
  }

  /** Returns the same object until the nodes have answered again; undefined before their first answers. */
  inventoryFor(grant: Grant): Inventory | undefined {
    const answers = this.#collector.nodes(performance.now());
    if (answers === undefined) return undefined;
    const known = this.#built.get(grant);
    if (known?.answers === answers) return known.inventory;
    const { name, view: { state, feed } } = this.gateway;
    const inventory = buildInventory({
      // This gateway knows its own counts, even while its agent is away.
      nodes: answers.map((node) => node.member.isSelf ? { ...node, requests: this.#requests.recent } : node),
      sites: feed.state.sites ?? [],
      kept: this.poller.kept,
      gateways: new Set(state.instances.filter(({ service }) => service === name).map(({ nodeId }) => nodeId)),
      nowMs: Date.now(),
    }, (service) => grant.maySee(service));
    this.#built.set(grant, { answers, inventory });
    return inventory;
  }
}
