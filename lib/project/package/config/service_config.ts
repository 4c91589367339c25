import { closeSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import type { ScalingRules } from "../../../service/scaling_rules/mod.ts";
import { CellError, decodeText, didYouMean, publicKeyIn } from "../../../base/mod.ts";
import type { CapsidSettings } from "../../../host/sandbox/mod.ts";
import type { ServiceRouting } from "../../../service/mod.ts";
import { assertPathsHere, CAPSID_KEYS, readCapsid } from "./capsid_config.ts";
import { CLUSTER_KEYS, type ClusterConfig, readCluster } from "./replica_placement_config.ts";
import { type DependencyConfig, dependencyKeys, readDependencies, refuseShadowed } from "./dependency_config.ts";
import { checkEnvironment } from "../environment/parse_environment.ts";
import { ConfigReader } from "./config_reader.ts";
import { CONFIG_BYTES_MAX } from "../format/package_limits.ts";
import { readRouting, ROUTING_KEYS } from "./routing_config.ts";
import { readScaling, SCALING_KEYS } from "./scaling_config.ts";

/** The file beside a service's source that says how it is deployed. */
export const CONFIG_FILE = "cell.toml";

/** What `cell.toml` says; the command line wins over it. */
export interface ServiceConfig {
  /** `[cell] name` */
  name?: string;
  /** `[cell] entry`: the source file, relative to the folder. */
  entry?: string;
  /** `[cell] swap`: whether a release starts beside the one before, or after its end. */
  swap?: "beside" | "after";
  /** `[cell] external`: npm packages that are taken along whole. */
  external?: string[];
  /** `[cell] files`: patterns of files that are taken along, relative to the folder. */
  files?: string[];
  /** `[cell.biology] min_replicas` */
  minReplicas?: number;
  /** `[cell.biology] max_replicas` */
  maxReplicas?: number;
  /** `[cell.biology] cpu_target`: share of one core, 0.6 for "60%". */
  cpuTarget?: number;
  /** The other keys of `[cell.biology]` that scale by load. */
  scaling?: ScalingRules;
  /** `[cell.biology] idle_after` */
  idleMs?: number;
  /** `[cell.env]` */
  env?: Record<string, string>;
  /** `[cell.access] allow`: which services may call; without it all may. */
  allow?: string[];
  /** `[cell] public`: other clusters can find it. */
  isPublic?: true;
  /** The tables with an `authority` below `[cell]`, and `[cell.dependencies]`, by the name that the code imports. */
  dependencies?: Record<string, DependencyConfig>;
  /** `[cell.routing]` */
  routing?: ServiceRouting;
  /** `[cell.cluster]` */
  cluster?: ClusterConfig;
  /** `[cell.capsid]` */
  capsid?: CapsidSettings;
}

const TABLES = ["dependencies", "biology", "env", "access", "routing", "capsid", "cluster"];
const CELL_KEYS = ["name", "entry", "swap", "public", "external", "files", ...TABLES];
const BIOLOGY_KEYS = ["min_replicas", "max_replicas", "idle_after", ...SCALING_KEYS];
const ACCESS_KEYS = ["allow"];

/**
 * Reads the `cell.toml` of a folder; empty when there is none. Throws INVALID_ARGUMENT, which names the file, the line,
 * the key, what was expected and what was found, when it cannot be used.
 */
export function readServiceConfig(folder: string): ServiceConfig {
  const path = join(folder, CONFIG_FILE);
  const text = readConfigText(path);
  return text === undefined ? {} : parseServiceConfig(path, text);
}

/** Throws like `readServiceConfig` when a path of `[cell.capsid]` is missing on this machine, or would open its cell home. */
export function assertCapsidPaths(folder: string, capsid: CapsidSettings): void {
  const path = join(folder, CONFIG_FILE);
  assertPathsHere(new ConfigReader(path, readConfigText(path) ?? ""), capsid);
}

/** What the text of a `cell.toml` says. `path` is for errors. */
export function parseServiceConfig(path: string, text: string): ServiceConfig {
  const reader = new ConfigReader(path, text);
  const document = reader.document();
  reader.refuseUnknown(
    "",
    document,
    ["cell"],
    (key) =>
      TABLES.includes(key)
        ? ` Write [cell.${key}].`
        : CELL_KEYS.includes(key)
        ? " Write it below [cell]."
        : placeOf(key),
  );
  const cell = reader.table("cell", document["cell"]);
  reader.refuseUnknown(
    "cell",
    cell,
    [...CELL_KEYS, ...dependencyKeys(cell, CELL_KEYS)],
    (key) => dependencyAdvice(key, cell[key]) || placeOf(key),
  );
  refuseShadowed(reader, cell, CELL_KEYS);
  const dependencies = readDependencies(reader, cell, CELL_KEYS);
  const biology = reader.table("cell.biology", cell["biology"]);
  reader.refuseUnknown(
    "cell.biology",
    biology,
    BIOLOGY_KEYS,
    (key) => CELL_KEYS.includes(key) ? " Write it below [cell]." : biologyAdvice(key),
  );
  const access = reader.table("cell.access", cell["access"]);
  reader.refuseUnknown(
    "cell.access",
    access,
    ACCESS_KEYS,
    (key) => CELL_KEYS.includes(key) ? " Write it below [cell]." : didYouMean(key, ACCESS_KEYS),
  );
  const name = reader.name(cell["name"]);
  const entry = reader.text("cell", "entry", cell["entry"]);
  const swap = reader.swap(cell["swap"]);
  const external = reader.texts("external", cell["external"], '["sharp"]');
  const files = reader.texts("files", cell["files"], '["templates/**"]');
  const minReplicas = reader.count("min_replicas", biology["min_replicas"], 0);
  const maxReplicas = reader.count("max_replicas", biology["max_replicas"], 1);
  const { cpuTarget, ...scaling } = readScaling(reader, biology, maxReplicas);
  const idleMs = reader.idleTime("idle_after", biology["idle_after"]);
  const env = cell["env"] === undefined ? undefined : reader.environment(cell["env"]);
  // A table without the key, or a misspelt one, must not pass for a service that answers everybody.
  const allow = cell["access"] === undefined ? undefined : reader.access(access["allow"]);
  if (minReplicas !== undefined && maxReplicas !== undefined && minReplicas > maxReplicas) {
    throw reader.refused(
      "min_replicas",
      `[cell.biology] min_replicas: expected at most max_replicas, which is ${maxReplicas}, found ${minReplicas}. ` +
        `Write for example min_replicas = ${maxReplicas}`,
    );
  }
  if (env !== undefined) checkEnvironment(env, `${path}: [cell.env]`);
  return {
    ...(name === undefined ? {} : { name }),
    ...(entry === undefined ? {} : { entry }),
    ...(swap === undefined ? {} : { swap }),
    ...(external === undefined ? {} : { external }),
    ...(files === undefined ? {} : { files }),
    ...(minReplicas === undefined ? {} : { minReplicas }),
    ...(maxReplicas === undefined ? {} : { maxReplicas }),
    ...(cpuTarget === undefined ? {} : { cpuTarget }),
    ...(Object.keys(scaling).length > 0 && { scaling }),
    ...(idleMs === undefined ? {} : { idleMs }),
    ...(env === undefined ? {} : { env }),
    ...(Object.keys(dependencies).length > 0 && { dependencies }),
    ...(allow === undefined ? {} : { allow }),
    ...(reader.isPublic(cell["public"]) && { isPublic: true }),
    ...(cell["routing"] === undefined ? {} : { routing: readRouting(reader, cell["routing"]) }),
    ...(cell["capsid"] === undefined ? {} : { capsid: readCapsid(reader, cell["capsid"]) }),
    ...(cell["cluster"] === undefined ? {} : { cluster: readCluster(reader, cell["cluster"]) }),
  };
}

/** How to write a dependency that was given as an author's key alone; empty for any other value. */
function dependencyAdvice(key: string, value: unknown): string {
  const isKey = typeof value === "string" && (/^ed25519:/i.test(value) || publicKeyIn(value) !== undefined);
  return isKey ? ` A dependency is a table: ${key} = { authority = "ed25519:..." }` : "";
}

/** The role `autoscaler` says target_cpu for cpu_target. */
function biologyAdvice(key: string): string {
  const turned = BIOLOGY_KEYS.find((known) =>
    key.startsWith(`target_${known.replace(/_target$/, "")}`) && known.endsWith("_target")
  );
  return turned === undefined ? didYouMean(key, BIOLOGY_KEYS) : ` Write ${turned}.`;
}

/** Where a key belongs that stands in the wrong table; empty for one that nobody knows. */
function placeOf(key: string): string {
  if (ACCESS_KEYS.includes(key)) return " Write it below [cell.access].";
  if (CLUSTER_KEYS.includes(key)) return " Write it below [cell.cluster].";
  if (CAPSID_KEYS.includes(key)) return " Write it below [cell.capsid].";
  if (ROUTING_KEYS.includes(key)) return " Write it below [cell.routing].";
  return BIOLOGY_KEYS.includes(key) ? " Write it below [cell.biology]." : "";
}

/** Undefined when there is no such file. Never reads more than it may have, whatever is there. */
function readConfigText(path: string): string | undefined {
  let fd: number;
  try {
    fd = openSync(path, "r");
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw new CellError("INVALID_ARGUMENT", `reading ${path}: ${message}`, { cause: error });
  }
  try {
    const buffer = Buffer.alloc(CONFIG_BYTES_MAX + 1);
    let bytes = 0;
    for (let read = -1; read !== 0 && bytes < buffer.length; bytes += read) {
      read = readSync(fd, buffer, bytes, buffer.length - bytes, null);
    }
    if (bytes > CONFIG_BYTES_MAX) {
      throw new CellError("INVALID_ARGUMENT", `reading ${path}: it has more than ${CONFIG_BYTES_MAX} bytes`);
    }
    return decodeText(buffer.subarray(0, bytes), `reading ${path}`);
  } catch (error) {
    if (error instanceof CellError) throw error;
    throw new CellError("INVALID_ARGUMENT", `reading ${path}: ${(error as Error).message}`, { cause: error });
  } finally {
    closeSync(fd);
  }
}
