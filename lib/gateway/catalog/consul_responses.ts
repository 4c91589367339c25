/** The paths of Consul's HTTP API that are answered, and the JSON of each. No I/O. */
import { CellError, formatAddress } from "../../base/mod.ts";
import type { Selection } from "./consul_query.ts";
import { DATACENTER, type Entry, type ListedNode, type Listing, STATUSES, statusOf } from "./service_listing.ts";

/** The reported Consul version. Clients choose features by it, and this version has all that is implemented here. */
const CONSUL_VERSION = "1.4.0";
const WEIGHTS = { Passing: 1, Warning: 1 };

/** The part of a listing that a request may see and has selected. */
export class SelectedListing {
  constructor(
    private readonly listing: Listing,
    private readonly selection: Selection,
    private readonly maySee: (service: string) => boolean,
  ) {}

  get self(): ListedNode {
    return this.listing.self;
  }

  nodes(): ListedNode[] {
    return this.listing.nodes.filter((node) => this.#hasMeta(node));
  }

  /** A node by its name or id. */
  node(name: string): ListedNode | undefined {
    return this.nodes().find((node) => node.name.toLowerCase() === name || uuidOf(node) === name);
  }

  entries(service: string): Entry[] {
    const { isPassingOnly, tags } = this.selection;
    return (this.maySee(service) ? this.listing.services.get(service) ?? [] : []).filter((entry) =>
      this.#hasMeta(entry.node) && (!isPassingOnly || statusOf(entry) === "passing") &&
      tags.every((tag) => entry.tags.some((one) => one.toLowerCase() === tag))
    );
  }

  /** Returns the entries of all services, optionally only those on `node`. */
  allEntries(node?: ListedNode): Entry[] {
    const all = [...this.listing.services.keys()].flatMap((service) => this.entries(service));
    return node === undefined ? all : all.filter((entry) => entry.node === node);
  }

  #hasMeta(node: ListedNode): boolean {
    const { nodeMeta } = this.selection;
    return nodeMeta.every(([key, value]) => metaOf(node)[key] === value);
  }
}

/** Makes the JSON of one path. `name` is its last segment in lower case, `port` that of the Consul listener. */
type Answerer = (selected: SelectedListing, name: string, port: number) => unknown;

/** The handler of each path. A path that ends in a slash is followed by a name. */
const ANSWERERS: ReadonlyMap<string, Answerer> = new Map(
  Object.entries<Answerer>({
    "/v1/agent/self": ({ self }) => agentJson(self),
    "/v1/agent/services": (selected) => servicesById(selected.allEntries(selected.self)),
    "/v1/status/leader": ({ self }, _, port) => formatAddress(self.host, port),
    "/v1/status/peers": ({ self }, _, port) => [formatAddress(self.host, port)],
    "/v1/catalog/datacenters": () => [DATACENTER],
    "/v1/catalog/nodes": (selected) => selected.nodes().map(nodeJson),
    "/v1/catalog/services": (selected) => tagsByService(selected.allEntries()),
    "/v1/catalog/service/": (selected, name) => selected.entries(name).map(catalogJson),
    "/v1/catalog/node/": (selected, name) => {
      const node = selected.node(name);
      return node === undefined ? null : { Node: nodeJson(node), Services: servicesById(selected.allEntries(node)) };
    },
    "/v1/health/service/": (selected, name) => selected.entries(name).map(healthJson),
    "/v1/health/checks/": (selected, name) => selected.entries(name).map(serviceCheck),
    "/v1/health/node/": (selected, name) => {
      const node = selected.node(name);
      return node === undefined ? [] : [nodeCheck(node), ...selected.allEntries(node).map(serviceCheck)];
    },
    "/v1/health/state/": (selected, state) =>
      [...selected.nodes().map(nodeCheck), ...selected.allEntries().map(serviceCheck)]
        .filter(({ Status }) => state === "any" || Status === state),
  }),
);

/** The function that answers a path. Throws NOT_FOUND for another path, INVALID_ARGUMENT for a wrong name in it. */
export function answererOf(path: string): (selected: SelectedListing, port: number) => unknown {
  const [, start = "", name = ""] = /^(\/v1\/[^/]+\/[^/]+\/?)(.*)$/.exec(path) ?? [];
  const answerer = ANSWERERS.get(start) ?? (name === "" ? ANSWERERS.get(start.slice(0, -1)) : undefined);
  if (answerer === undefined) {
    const paths = [...ANSWERERS.keys()].map((known) => known.replace(/\/$/, "/NAME"));
    throw new CellError("NOT_FOUND", `Cell answers a read-only part of Consul's API:\n${paths.join("\n")}`);
  }
  if (ANSWERERS.has(start) && start.endsWith("/") && name === "") {
    throw new CellError("INVALID_ARGUMENT", `expected a name after ${start}`);
  }
  const lowered = name.toLowerCase().replace(/\/$/, "");
  if (start === "/v1/health/state/" && !["any", "unknown", ...STATUSES].includes(lowered)) {
    throw new CellError("INVALID_ARGUMENT", `expected any, ${STATUSES.join(", ")} after ${start}`);
  }
  return (selected, port) => answerer(selected, lowered, port);
}

function uuidOf({ id }: ListedNode): string {
  return id.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function metaOf({ region, zone, version }: ListedNode): Record<string, string> {
  return { region, zone, "cell-version": version };
}

function agentJson(self: ListedNode): object {
  return {
    Config: {
      Datacenter: DATACENTER,
      PrimaryDatacenter: DATACENTER,
      NodeName: self.name,
      NodeID: uuidOf(self),
      Server: false,
      Version: CONSUL_VERSION,
    },
    Member: { Name: self.name, Addr: self.host, Tags: { dc: DATACENTER }, Status: 1 },
    Meta: metaOf(self),
  };
}

function nodeJson(node: ListedNode): object {
  return {
    ID: uuidOf(node),
    Node: node.name,
    Address: node.host,
    Datacenter: DATACENTER,
    TaggedAddresses: { lan: node.host, wan: node.host },
    Meta: metaOf(node),
  };
}

/** Returns an entry as Consul's service JSON. The id is the name, since a node has one entry per service. */
function serviceJson({ service, node, port, tags, instances }: Entry): Record<string, unknown> {
  const meta = { instances: String(instances) };
  return {
    ID: service,
    Service: service,
    Tags: tags,
    Address: node.host,
    Port: port,
    Meta: meta,
    Weights: WEIGHTS,
    EnableTagOverride: false,
  };
}

function servicesById(entries: readonly Entry[]): object {
  return Object.fromEntries(entries.map((entry) => [entry.service, serviceJson(entry)]));
}

function tagsByService(entries: readonly Entry[]): object {
  const services = [...Map.groupBy(entries, ({ service }) => service)];
  return Object.fromEntries(
    services.map(([name, all]) => [name, [...new Set(all.flatMap(({ tags }) => tags))].sort()]),
  );
}

function catalogJson(entry: Entry): object {
  const { Service, ...others } = serviceJson(entry);
  const { Meta, ...node } = nodeJson(entry.node) as { Meta: object };
  const prefixed = Object.entries(others).map(([key, value]) => [`Service${key}`, value]);
  return { ...node, NodeMeta: Meta, ServiceName: Service, ...Object.fromEntries(prefixed) };
}

function healthJson(entry: Entry): object {
  return {
    Node: nodeJson(entry.node),
    Service: serviceJson(entry),
    Checks: [nodeCheck(entry.node), serviceCheck(entry)],
  };
}

interface CheckJson {
  readonly Status: string;
  readonly [field: string]: unknown;
}

/** Returns a node's own health check, which clients recognize by the id "serfHealth". */
function nodeCheck({ name, check }: ListedNode): CheckJson {
  return {
    Node: name,
    CheckID: "serfHealth",
    Name: "Membership",
    Status: check.status,
    Notes: "",
    Output: check.output,
    ServiceID: "",
    ServiceName: "",
    ServiceTags: [],
  };
}

function serviceCheck({ service, node, tags, check }: Entry): CheckJson {
  return {
    Node: node.name,
    CheckID: `service:${service}`,
    Name: `Instances of ${service}`,
    Status: check.status,
    Notes: "",
    Output: check.output,
    ServiceID: service,
    ServiceName: service,
    ServiceTags: tags,
  };
}
