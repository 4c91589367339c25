import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { CellError, decodeText } from "../../base/mod.ts";
import { createFile, isReadOnly, replaceFile } from "../sys/mod.ts";
import {
  cacheDirectory,
  dataDirectory,
  home,
  logsDirectory,
  nodeFile,
  packagesDirectory,
  runDirectory,
} from "./home_paths.ts";
import {
  assertNodeName,
  nodeFileText,
  type NodeSettings,
  parseNodeFile,
  readNodeFile,
} from "./node_config/node_file.ts";
import { nodeTextOf } from "./node_config/node_weight.ts";
import { parseToml } from "../toml/mod.ts";
import { withSetting } from "./node_config/insert_setting.ts";

type LocationKey = "region" | "zone";

const DIRECTORIES = [
  runDirectory,
  cacheDirectory,
  logsDirectory,
  packagesDirectory,
  () => dataDirectory(),
];

/** The node's id and location, for `initHome`. */
export interface InitOptions {
  /** The node's id. @default the existing id, or else one derived from the host name */
  nodeId?: string;
  /** The node's region. @default the existing region, or else "default" */
  region?: string;
  /** The node's zone. @default the existing zone, or else "default" */
  zone?: string;
}

/** The home after `initHome`. */
export interface InitResult extends NodeSettings {
  /** The absolute path of the home. */
  readonly home: string;
  /** Whether the node had no id before. */
  readonly isNew: boolean;
  /** Whether a region or zone was added to an existing node.toml. A running agent has not read the new value. */
  readonly isMoved: boolean;
}

/**
 * Creates the missing parts of `$CELL_HOME`: its directories and `node.toml`. Adds the given region and zone if the
 * file has none. Idempotent. Throws FAILED_PRECONDITION if the node already has a different id, region or zone, or if
 * `node.toml` is unusable.
 */
export function initHome({ nodeId, region, zone }: InitOptions = {}): InitResult {
  if (nodeId !== undefined) assertNodeName("id", nodeId);
  if (region !== undefined) assertNodeName("region", region);
  if (zone !== undefined) assertNodeName("zone", zone);
  for (const directory of DIRECTORIES) directory();
  const path = nodeFile();
  const isNew = !existsSync(path) && createFile(path, nodeFileText({ id: nodeId ?? nodeIdOfHost(), region, zone }));
  const found = read(path);
  refuseOther(path, "id", nodeId, found.id);
  refuseOther(path, "region", region, found.region);
  refuseOther(path, "zone", zone, found.zone);
  const isMoved = [place(path, "region", region), place(path, "zone", zone)].includes(true);
  return { ...(isMoved ? read(path) : found), home: home(), isNew, isMoved };
}

/** Whether the whole home is read-only, as on a worn-out SD card. A read-only node.toml alone does not count. */
export function isHomeReadOnly(): boolean {
  return isReadOnly(home());
}

function read(path: string): NodeSettings {
  const settings = readNodeFile(path);
  if (settings === undefined) throw new CellError("FAILED_PRECONDITION", `reading ${path}: it is gone again`);
  return settings;
}

/**
 * Writes the region or the zone into node.toml. Returns false if no value is wanted, or if the file already has that
 * value.
 */
function place(path: string, key: LocationKey, wanted: string | undefined): boolean {
  if (wanted === undefined || read(path)[key] === wanted) return false;
  try {
    const text = withSetting(decodeText(readFileSync(path), `reading ${path}`), "node", key, wanted);
    if (parseNodeFile(path, text)[key] !== wanted) {
      throw new Error(`writing ${path}: it has no table [node] of its own.`);
    }
    // Replace the target of a symlink, not the link itself, and preserve the file's mode.
    replaceFile(realpathSync(path), text, statSync(path).mode & 0o777);
    return true;
  } catch (error) {
    const advice = `Write this line below [node] there: ${key} = "${wanted}"`;
    throw new CellError("FAILED_PRECONDITION", `${(error as Error).message} ${advice}`, { cause: error });
  }
}

/** Throws if node.toml already has a different value. Only the user may change existing values. */
function refuseOther(path: string, what: "id" | LocationKey, wanted: string | undefined, found: string): void {
  if (wanted === undefined || wanted === found || (what !== "id" && !isWritten(path, what))) return;
  const attempt = what === "id" ? `naming this node ${wanted}` : `putting this node into the ${what} ${wanted}`;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${attempt}: its ${what} is ${found} already. To change it, edit ${path}: ${what} = "${wanted}" in [node]`,
  );
}

/** Whether node.toml sets the key explicitly. */
function isWritten(path: string, key: LocationKey): boolean {
  const { node } = parseToml(nodeTextOf(path)) as { node?: Record<string, unknown> };
  return node?.[key] !== undefined;
}

/** Returns the default node id, derived from the host name. */
export function nodeIdOfHost(host: string = hostname()): string {
  const id = host.replace(/[^A-Za-z0-9._-]+/g, "-").slice(0, 63).replace(/^[._-]+|[._-]+$/g, "");
  return id === "" ? "node" : id;
}
