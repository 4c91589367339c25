import { readJson, writeJson } from "../../host/home/mod.ts";
import { addressText, toHex } from "../core/mod.ts";
import type { FormerSockets, MultihomedDht } from "../network/mod.ts";
import { hashIn } from "../values/mod.ts";

/** The maximum number of nodes saved per socket. The nearest are chosen. */
const SAVED_NODES_MAX = 64;
const FORMAT = 1;

/** The routing state that the last run saved. */
export interface SavedTable extends FormerSockets {
  /** The HOST:PORT addresses of the nodes in the saved routing table. */
  readonly nodes: readonly string[];
  /** Whether the last run was in the public BitTorrent DHT (`--public`) and this run is not. */
  readonly hasLeftPublic: boolean;
}

interface Document {
  readonly format: number;
  readonly port: number;
  readonly isPublic: boolean;
  readonly ids: Record<string, string>;
  readonly nodes: readonly string[];
}

/**
 * Reads the saved table; undefined if the file is missing or damaged. A node that has left the public network discards
 * everything, even its port, because queries from its former neighbours would draw it back in.
 */
export function readSavedTable(path: string, isPublic: boolean): SavedTable | undefined {
  return readJson(path, (saved: Document) => {
    if (saved.format !== FORMAT || !Number.isInteger(saved.port) || saved.port >> 16 !== 0) return undefined;
    if (saved.isPublic && !isPublic) return { port: 0, ids: new Map(), nodes: [], hasLeftPublic: true };
    const ids = Object.entries(saved.ids).flatMap(([host, hex]) => hashIn(hex) ? [[host, hashIn(hex)!] as const] : []);
    return { port: saved.port, ids: new Map(ids), nodes: saved.nodes.map(String), hasLeftPublic: false };
  });
}

/**
 * Saves the routing table and returns the saved nodes. If the table is empty, saves the nodes of `before` again. Throws
 * like `replaceFile`.
 */
export function saveTable(
  path: string,
  network: MultihomedDht,
  isPublic: boolean,
  before: readonly string[],
): readonly string[] {
  const { port, sockets } = network;
  const known = sockets.flatMap(({ node }) => node.table.closest(node.id, SAVED_NODES_MAX));
  const ids = Object.fromEntries(sockets.map(({ host, node }) => [host, toHex(node.id)]));
  const nodes = known.length > 0 ? known.map(({ address }) => addressText(address)) : before;
  writeJson(path, { format: FORMAT, port, isPublic, ids, nodes } satisfies Document);
  return nodes;
}
