/** Lists the cluster for HTTP-based tools: each service with the gateways that serve it. No I/O. */
import { isLoopback } from "../../base/mod.ts";
import type { CatalogInstance, InstanceHealth, Member } from "../../service/agent_api/mod.ts";
import { type ListenAddress, parseHostPort } from "../../host/home/mod.ts";
import type { ClusterState } from "../cluster/mod.ts";

/** The service that stands for the gateways themselves. No deployed service can have this name. */
export const GATEWAYS_SERVICE = "cell";
/** A cluster is one datacenter, under the name that Consul's clients assume. */
export const DATACENTER = "dc1";

/** Consul's health statuses, from best to worst. */
export const STATUSES = ["passing", "warning", "critical"] as const;
/** A Consul health status. */
export type Status = (typeof STATUSES)[number];

/**
 * A health status and its reason. The reason contains no changing numbers, since each change wakes blocking queries.
 */
export interface Check {
  readonly status: Status;
  readonly output: string;
}

/** A member that has not left. */
export interface ListedNode {
  readonly id: string;
  readonly name: string;
  /** The IP address or name of the node's gateway, or else of the node's agent. */
  readonly host: string;
  readonly region: string;
  readonly zone: string;
  readonly version: string;
  readonly tags: readonly string[];
  readonly check: Check;
}

/** An entry of the catalog: a service, and the gateway through which HTTP clients reach its instances. */
export interface Entry {
  readonly service: string;
  readonly node: ListedNode;
  readonly port: number;
  readonly tags: readonly string[];
  readonly instances: number;
  readonly check: Check;
}

/** Nodes, and each service's entries, sorted by name. */
export interface Listing {
  readonly self: ListedNode;
  readonly nodes: readonly ListedNode[];
  readonly services: ReadonlyMap<string, readonly Entry[]>;
}

const LOOPBACK = "127.0.0.1";
const NODE_CHECKS: { readonly [state: string]: Check } = {
  alive: { status: "passing", output: "The node is alive" },
  suspect: { status: "warning", output: "The node is suspected: it does not answer" },
  failed: { status: "critical", output: "The node has failed" },
};
const STATUS_OF_HEALTH = { up: "passing", degraded: "warning", down: "critical" } as const;
const SLEEPING: Check = { status: "passing", output: "It sleeps, and a call starts it" };

/** The inputs of a listing other than the cluster's state. */
export interface ListingSources {
  /** The HTTP listeners, by node id. */
  readonly gateways: ReadonlyMap<string, ListenAddress>;
  /** The service whose instances are the gateways. */
  readonly ownName: string;
  /** The services that can be called over HTTP. */
  readonly callable: Iterable<string>;
}

/** Lists a cluster. The instances of a node without a usable gateway are listed under this node's, which reaches them too. */
export function listingOf(state: ClusterState, { gateways, ownName, callable }: ListingSources): Listing {
  const running = Map.groupBy(state.instances, ({ service }) => service);
  const healths = new Map(running.get(ownName)?.map(({ nodeId, health }) => [nodeId, health]));
  const nodes: ListedNode[] = [];
  const ofGateways: Entry[] = [];
  for (const member of state.members.filter(({ state }) => state !== "left")) {
    const address = reachable(gateways.get(member.id), member);
    const node = listedNode(member, address?.host ?? hostOf(member));
    nodes.push(node);
    if (address === undefined || member.state === "failed") continue;
    ofGateways.push(gatewayEntry(node, address.port, member.isSelf ? "up" : healths.get(member.id) ?? "up"));
  }
  const self = nodes.find(({ id }) => id === state.self.id)!;
  const passing = ofGateways.filter(({ check }) => check.status === "passing");
  const usable = new Map(passing.map((entry, place) => [entry.node.id, { entry, place }]));

  const entriesOf = (service: string): Entry[] => {
    const byGateway = Map.groupBy(running.get(service) ?? [], ({ nodeId }) => usable.has(nodeId) ? nodeId : self.id);
    if (state.deployed.includes(service) && !byGateway.has(self.id)) byGateway.set(self.id, []);
    const ways = [...byGateway.keys()].flatMap((id) => usable.get(id) ?? []).sort((a, b) => a.place - b.place);
    return ways.map(({ entry: { node, port } }) => {
      const behind = byGateway.get(node.id)!;
      const check = behind.length === 0 && state.sleeping.includes(service) ? SLEEPING : checkOf(behind);
      return { service, node, port, tags: node.tags, instances: behind.length, check };
    });
  };
  const names = [GATEWAYS_SERVICE, ...callable];
  const services = names.sort().map((name) =>
    [name, name === GATEWAYS_SERVICE ? ofGateways : entriesOf(name)] as const
  );
  return { self, nodes, services: new Map(services.filter(([, { length }]) => length > 0)) };
}

/** The worse of an entry's status and its node's. */
export function statusOf({ node, check }: Entry): Status {
  return STATUSES[Math.max(STATUSES.indexOf(node.check.status), STATUSES.indexOf(check.status))]!;
}

/** Returns the address at which local clients reach a gateway; undefined for another machine's loopback. */
function reachable(address: ListenAddress | undefined, member: Member): ListenAddress | undefined {
  if (address === undefined) return undefined;
  if (address.host === "0.0.0.0" || address.host === "::") return { host: hostOf(member), port: address.port };
  return member.isSelf || !isLoopback(address.host) || isLoopback(hostOf(member)) ? address : undefined;
}

function hostOf({ address }: Member): string {
  return parseHostPort(address)?.host ?? LOOPBACK;
}

function listedNode({ id, name, region, zone, version, state }: Member, host: string): ListedNode {
  const tags = [`region-${region}`, `zone-${zone}`];
  return { id, name, host, region, zone, version, tags, check: NODE_CHECKS[state]! };
}

/** Returns the entry of a gateway itself. It opts out of Traefik, which otherwise creates a route for every service. */
function gatewayEntry(node: ListedNode, port: number, health: InstanceHealth): Entry {
  const check = { status: STATUS_OF_HEALTH[health], output: `The gateway is ${health}` };
  return { service: GATEWAYS_SERVICE, node, port, tags: [...node.tags, "traefik.enable=false"], instances: 1, check };
}

function checkOf(instances: readonly CatalogInstance[]): Check {
  const up = instances.filter(({ health, isSilent }) => health === "up" && isSilent !== true).length;
  const status = up > 0 ? "passing" : instances.some(({ health }) => health !== "down") ? "warning" : "critical";
  return { status, output: instances.length === 0 ? "No instance runs" : `Instances up: ${up} of ${instances.length}` };
}
