import { availableParallelism, totalmem } from "node:os";
import { CellError, errorCode, GIB } from "../../../base/mod.ts";
import { KeyReader, type Values } from "../../toml/mod.ts";
import {
  type GatewaySettings,
  NETWORK_DEFAULTS,
  type NetworkSettings,
  NODE_KEYS,
  type RegistrySettings,
} from "./node_keys.ts";
import { nodeTextOf } from "./node_weight.ts";

/** The settings in `node.toml`. `NODE_KEYS` describes the fields. */
export interface NodeSettings extends Readonly<Required<Values<typeof NODE_KEYS.node>>> {
  readonly network: NetworkSettings;
  /** Present if the agent shall keep a gateway running. */
  readonly gateway?: GatewaySettings | undefined;
  /** The `[registry]` table, if the file has one. */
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

/** Throws INVALID_ARGUMENT unless a node may have `name` as its id, region or zone. */
export function assertNodeName(what: keyof NodeNames, name: string): void {
  const { read, expected } = NODE_KEYS.node[what].type;
  if (read(name) !== undefined) return;
  const kind = what === "id" ? "node id" : what;
  throw new CellError("INVALID_ARGUMENT", `"${name.slice(0, 64)}" is not a valid ${kind}: expected ${expected}`);
}

/** The text of a new `node.toml`. */
export function nodeFileText({ id, region, zone }: NodeNames): string {
  const place = (key: "region" | "zone", value: string | undefined): string =>
    value === undefined ? `# ${key} = "${NODE_KEYS.node[key].default}"` : `${key} = "${value}"`;
  return `# This machine as a node. cell init wrote this file; edit it and run: cell restart nucleus
[node]
id = "${id}" # its name among others; as a member of a cluster it keeps the one that it joined with

# Where it is. Callers prefer instances in their own zone, then in their own region.
${place("region", region)}
${place("zone", zone)}

# With 2, its instances get twice the calls of those on other nodes; 0 lets them stand by. No restart is needed.
# weight = 1

# For services with placement (cell help guide placement). A capacity of 0 takes none; the default is min(cores, GiB).
# labels = { disk = "ssd" }
# capacity = 2

# How often instances say how they are. One that hangs is noticed after three times this.
heartbeat = "5s"

# How it talks to other machines, once \`cell token create\` or \`cell join\` has turned that on (cell help guide network).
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

# With a table [gateway] the agent keeps a gateway running: HTTP for services, a dashboard, metrics (cell help guide gateway).
# A table [registry] refuses stale histories, and holds back fresh releases (cell help guide registry-trust).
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

/** Reads the text of the `node.toml` at `path`. Throws as `readNodeFile`. */
export function parseNodeFile(path: string, text: string): NodeSettings {
  const reader = new KeyReader({ keys: NODE_KEYS, code: "FAILED_PRECONDITION" }, `reading ${path}`, text);
  reader.refuseUnknown();
  if (reader.table("node") === undefined) {
    throw reader.errorAt([], 'expected a table [node]. Begin the file with the two lines [node] and id = "NAME".');
  }
  const node = reader.read(NODE_KEYS.node);
  return {
    ...node,
    capacity: node.capacity ?? machineCapacity(),
    network: reader.read(NODE_KEYS.network),
    gateway: reader.table("gateway") && reader.read(NODE_KEYS.gateway),
    registry: reader.table("registry") && reader.read(NODE_KEYS.registry),
  };
}

/**
 * Returns the smaller of the machine's cores and its GiB of memory, so 512 MiB gives 0.5. A container's limit is
 * respected.
 */
function machineCapacity(): number {
  return Math.min(availableParallelism(), Math.min(totalmem(), process.constrainedMemory() || Infinity) / GIB);
}
