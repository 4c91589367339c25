import { CellError, orElse } from "../../lib/base/mod.ts";
import { type NodeSettings, parseNodeFile, withSetting } from "../../lib/host/home/mod.ts";
import { parseToml, type TomlTable, valueAt } from "../../lib/host/toml/mod.ts";
import { AGENT_HOME } from "../remote/setup_layout.ts";

const PATH = `${AGENT_HOME}/node.toml`;
/** The port range for instances, which a firewall has to open. It lies below Linux's ephemeral ports. */
const INSTANCE_PORTS = "20000-20999";

/** The requirements from which `configureNode` derives a node's settings. */
export interface NodeRole {
  readonly isPublic: boolean;
  /** The preset of network timeouts, such as "wan", of the cluster that the node joins. */
  readonly preset?: string | undefined;
  /** Whether the node is already in a cluster, and so must keep that cluster's preset of network timeouts. */
  readonly hasPeers?: boolean;
  /** The address to advertise to other nodes. */
  readonly address?: string | undefined;
}

/** A `node.toml` after `configureNode`. */
export interface NodeConfig {
  readonly text: string;
  readonly settings: NodeSettings;
  /** The lines that were added to the file. */
  readonly added: string[];
  /** A message for each existing key whose value differs from what a new node would get. */
  readonly conflicts: string[];
}

/**
 * Adds the keys that `role` needs to the text of a `node.toml`, without changing existing keys. Throws
 * FAILED_PRECONDITION.
 */
export function configureNode(text: string, { isPublic, preset, hasPeers, address }: NodeRole): NodeConfig {
  const { network } = parseNodeFile(PATH, text);
  const wanted = [
    ["network", "preset", preset ?? (isPublic && !hasPeers ? "wan" : undefined)],
    ["network", "addresses", address && [address]],
    ["network", "instance_ports", (isPublic || address) && !network.instancePorts && INSTANCE_PORTS],
    ["gateway", "public", isPublic],
  ] as const;
  const added: string[] = [];
  const conflicts: string[] = [];
  const hasPreset = valueAt(parseToml(text) as TomlTable, ["network", "preset"]) !== undefined;
  if (isPublic && hasPeers && preset === undefined && !hasPreset) {
    conflicts.push(
      'the node keeps the preset "lan" of its cluster. If the nodes are at several sites, set preset = "wan" on all of them',
    );
  }
  for (const [table, key, value] of wanted) {
    if (!value) continue;
    const read = (...path: string[]): unknown => valueAt(parseToml(text) as TomlTable, path);
    const line = `${key} = ${JSON.stringify(value)}`;
    const found = read(table, key);
    if (found === undefined) {
      text = withSetting(read(table) === undefined ? `${text}\n[${table}]\n` : text, table, key, value);
      if (orElse(() => read(table, key), undefined) === undefined) {
        throw new CellError(
          "FAILED_PRECONDITION",
          `${PATH} has no line [${table}]. Add ${line} to that table yourself`,
        );
      }
      added.push(line);
    } else if (!Bun.deepEquals(found, value)) {
      conflicts.push(`${PATH} keeps its ${key} = ${JSON.stringify(found)}. A new node would get ${line}`);
    }
  }
  return { text, settings: parseNodeFile(PATH, text), added, conflicts };
}
