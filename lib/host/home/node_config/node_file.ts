import { readFileSync } from "node:fs";
import {
  CellError,
  errorCode,
  MINUTE,
  MS,
  NODE_NAME,
  parseDurationMs,
  SECOND,
  textEncodingOf,
} from "../../../base/mod.ts";
import { type GatewaySettings, readGateway } from "./gateway_settings.ts";
import { NETWORK_DEFAULTS, type NetworkSettings, readNetwork } from "./network_settings.ts";
import { type NodeSpec, readNodeSpec } from "./labels_and_capacity.ts";
import { NodeTableReader } from "./node_table_reader.ts";
import { readRegistry, type RegistrySettings } from "./registry_settings.ts";
import { TomlFile } from "./toml_file.ts";

/** The settings in `node.toml`. */
export interface NodeSettings extends NodeSpec {
  /** The node's name among others. */
  readonly id: string;
  /** Where the node is, for callers that prefer what is near. @default "default" */
  readonly region: string;
  /** A part of the region that fails as one. @default "default" */
  readonly zone: string;
  /** How many calls its instances get beside those of other nodes. @default 1 */
  readonly weight: number;
  /** How often instances report. @default 5_000 */
  readonly heartbeatMs: number;
  readonly network: NetworkSettings;
  /** Present if the agent shall keep a gateway running. */
  readonly gateway?: GatewaySettings | undefined;
  /** Present if the file has the table. */
  readonly registry?: RegistrySettings | undefined;
}

/** The values of a new `node.toml`. */
export interface NodeNames {
  readonly id: string;
  /** @default "default" */
  readonly region?: string | undefined;
  /** @default "default" */
  readonly zone?: string | undefined;
}

/** Region and zone of a node that was told none. */
export const LOCATION_DEFAULT = "default";

const HEARTBEAT_MS_DEFAULT = 5 * SECOND;
/** More often, 200 workers would keep the agent busy. */
const HEARTBEAT_MS_MIN = 100 * MS;
/** Less often, a hanging instance would be noticed after more than a quarter of an hour. */
const HEARTBEAT_MS_MAX = 5 * MINUTE;

const WEIGHT_MAX = 1000;

const ID_RULE = "1 to 63 letters, digits, dots, hyphens and underscores, the first and the last a letter or digit";
/** Both are in every entry of the catalog. */
const LOCATION_PATTERN = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,30}[A-Za-z0-9])?$/;
const LOCATION_RULE = ID_RULE.replace("63", "32");
const KEYS = ["id", "region", "zone", "weight", "heartbeat", "labels", "capacity"];

/** Throws INVALID_ARGUMENT unless `id` may be a node's id. */
export function assertNodeId(id: string): void {
  if (NODE_NAME.test(id)) return;
  throw new CellError("INVALID_ARGUMENT", `"${id.slice(0, 64)}" is not a valid node id: expected ${ID_RULE}`);
}

/** Throws INVALID_ARGUMENT unless `name` may be the name of a region or a zone: `what` it is of. */
export function assertLocation(what: "region" | "zone", name: string): void {
  if (LOCATION_PATTERN.test(name)) return;
  throw new CellError("INVALID_ARGUMENT", `"${name.slice(0, 64)}" is not a valid ${what}: expected ${LOCATION_RULE}`);
}

/** The text of a new `node.toml`. */
export function nodeFileText({ id, region, zone }: NodeNames): string {
  const place = (key: string, value: string | undefined): string =>
    value === undefined ? `# ${key} = "${LOCATION_DEFAULT}"` : `${key} = "${value}"`;
  return `# This machine as a node. cell init wrote this file; edit it and run: cell restart nucleus
[node]
id = "${id}" # its name among others; as a member of a cluster it keeps the one that it joined with

# Where it is. Callers prefer instances in their own zone, then in their own region.
${place("region", region)}
${place("zone", zone)}

# With 2, its instances get twice the calls of those on other nodes; 0 lets them stand by. No restart is needed.
# weight = 1

# For services that the cluster keeps (docs/fleet.md). A capacity of 0 takes none; the default is min(cores, GiB).
# labels = { disk = "ssd" }
# capacity = 2

# How often instances say how they are. One that hangs is noticed after three times this.
heartbeat = "5s"

# How it talks to other machines, once \`cell token create\` or \`cell join\` has turned that on; docs/network.md.
[network]
# host = "${NETWORK_DEFAULTS.host}"               # the interface to listen at
# addresses = ["203.0.113.7"]    # where others reach this node, if not at this machine's addresses
# port = 9043                    # UDP and TCP
# gossip_port = 9044             # UDP
# instance_ports = "20000-20100" # UDP and TCP, what instances listen at
# seeds = ["203.0.113.7:9044"]   # gossip ports of nodes that are asked first
# multicast = true               # look for nodes on the LAN
# preset = "${NETWORK_DEFAULTS.preset}"                 # "lan", "wan" or "local": timings for the distance between nodes
# managers = ["*"]               # nodes whose commands may look into this one and manage it; "*" for all

# With a table [gateway] the agent keeps a gateway running: HTTP for services, a dashboard, metrics; docs/gateway.md.
# A table [registry] refuses stale histories, and holds back fresh releases; docs/registry-trust.md.
`;
}

/** Reads `node.toml`; undefined when there is none. Throws FAILED_PRECONDITION, naming file and key, when it cannot be used. */
export function readNodeFile(path: string): NodeSettings | undefined {
  let text: string;
  try {
    text = nodeTextOf(path);
  } catch (error) {
    if (errorCode(error) === "ENOENT") return undefined;
    throw new CellError("FAILED_PRECONDITION", `reading ${path}: ${error}`, { cause: error });
  }
  return parseNodeFile(path, text);
}

/**
 * The text of `node.toml`, in UTF-8 or UTF-16. Only its comments can have letters beyond ASCII. One in another encoding keeps no
 * agent from starting.
 */
export function nodeTextOf(path: string): string {
  const bytes = readFileSync(path);
  return new TextDecoder(textEncodingOf(bytes)).decode(bytes);
}

/** Reads the text of the `node.toml` at `path`. Throws as `readNodeFile`. */
export function parseNodeFile(path: string, text: string): NodeSettings {
  const file = new TomlFile(path, text);
  let document: NodeTableReader;
  try {
    document = new NodeTableReader(file, "", file.parse());
  } catch (error) {
    throw new CellError("FAILED_PRECONDITION", `reading ${(error as Error).message}`, { cause: error });
  }
  document.refuseOthers("table", ["node", "network", "gateway", "registry"]);
  const node = document.table("node");
  if (node === undefined) {
    throw document.unusable('expected a table [node]. Begin the file with the two lines [node] and id = "NAME".');
  }
  node.refuseOthers("key", KEYS);
  const place = `${LOCATION_RULE}, in quotes`;
  return {
    id: readId(node),
    region: node.value("region", place, matching(LOCATION_PATTERN), LOCATION_DEFAULT),
    zone: node.value("zone", place, matching(LOCATION_PATTERN), LOCATION_DEFAULT),
    weight: node.value("weight", `a number from 0 to ${WEIGHT_MAX}`, readWeight, 1),
    heartbeatMs: node.value("heartbeat", 'text from "100ms" to "5m"', readHeartbeat, HEARTBEAT_MS_DEFAULT),
    ...readNodeSpec(node),
    network: readNetwork(document.table("network")),
    gateway: readGateway(document.table("gateway")),
    registry: readRegistry(document.table("registry")),
  };
}

function readId(node: NodeTableReader): string {
  const id = node.value("id", ID_RULE, matching(NODE_NAME), undefined);
  if (id === undefined) throw node.unusable(`node.id: expected ${ID_RULE}, found nothing`);
  return id;
}

function matching(pattern: RegExp): (value: unknown) => string | undefined {
  return (value) => (typeof value === "string" && pattern.test(value) ? value : undefined);
}

function readWeight(value: unknown): number | undefined {
  const weight = typeof value === "string" && value.trim() !== "" ? Number(value) : value;
  return typeof weight === "number" && weight >= 0 && weight <= WEIGHT_MAX ? weight : undefined;
}

function readHeartbeat(value: unknown): number | undefined {
  const heartbeatMs = typeof value === "string" ? parseDurationMs(value) ?? 0 : 0;
  return heartbeatMs >= HEARTBEAT_MS_MIN && heartbeatMs <= HEARTBEAT_MS_MAX ? heartbeatMs : undefined;
}
