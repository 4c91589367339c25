import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import { type CellError, holdsWithin, notStartedError, SECOND, toCellError } from "../../base/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import type { ChangeNotifier } from "./change_notifier.ts";
import type { LocalNode } from "../peer_api/mod.ts";
import { SleepingServiceSearch } from "./sleeping_service_search.ts";
import type { RemoteNodes } from "./remote_nodes.ts";

/** How long an instance that was woken elsewhere may take to be in the catalog. */
const ARRIVAL_MS_MAX = 5 * SECOND;

/** The dependencies of `ServiceLookup`. */
export interface ServiceLookupOptions {
  readonly remoteNodes: Pick<RemoteNodes, "instances" | "hasInstance" | "present" | "nameOf" | "agentOf">;
  readonly node: Pick<LocalNode, "startsHere">;
  readonly changes: ChangeNotifier;
  /** Whether this agent has just started, and the nodes behind routers have yet to connect. True only for seconds. */
  isRejoining(): boolean;
  /** Aborted when the network is turned off. */
  readonly ended: AbortSignal;
}

/** Finds a service's instances on other nodes for a caller, and wakes the service if it is asleep. */
export class ServiceLookup {
  readonly #search: SleepingServiceSearch;

  constructor(private readonly options: ServiceLookupOptions) {
    const { remoteNodes } = options;
    this.#search = new SleepingServiceSearch({
      present: () => remoteNodes.present(),
      has: (node, service) => this.#has(node, service),
      wake: async (node, service) => await remoteNodes.agentOf(node).wake(service),
      arrived: (service) => this.#arrived(service),
      now: () => performance.now(),
      random: Math.random,
    });
  }

  /** See `ClusterApi.lookup`. Throws INVALID_ARGUMENT for an invalid service name. */
  async find(service: string): Promise<CatalogInstance[]> {
    assertServiceName(service);
    const { remoteNodes, node, isRejoining, ended } = this.options;
    // The catalog of a new agent is empty, which callers would take for the end of the service.
    const isInformed = (): boolean => !isRejoining() || remoteNodes.hasInstance(service) || node.startsHere(service);
    await holdsWithin(Infinity, isInformed, { signal: ended });
    const known = remoteNodes.instances(service);
    // If the service sleeps on this node, the caller starts it here, so no other node needs to.
    if (known.length > 0 || node.startsHere(service)) return known;
    return await this.#search.find(service) ? remoteNodes.instances(service) : known;
  }

  /** Asks a node whether it has the service. A node that has left meanwhile counts as not answering. */
  async #has(node: string, service: string): Promise<boolean> {
    const { remoteNodes } = this.options;
    try {
      return await remoteNodes.agentOf(node).has(service);
    } catch (error) {
      if (toCellError(error).code !== "FAILED_PRECONDITION") throw error;
      throw stoppedThere(service, remoteNodes.nameOf(node) ?? node);
    }
  }

  async #arrived(service: string): Promise<boolean> {
    const { remoteNodes, changes, ended } = this.options;
    using followed = changes.follow(service);
    const hasArrived = (): boolean => !ended.aborted && remoteNodes.hasInstance(service);
    return await holdsWithin(ARRIVAL_MS_MAX, hasArrived, { changed: followed.notifier, signal: ended });
  }
}

function stoppedThere(service: string, node: string): CellError {
  const advice = `cell restart ${service} --on ${node} starts it again`;
  return notStartedError("FAILED_PRECONDITION", `${service} is stopped on node ${node}: ${advice}`);
}
