import { didYouMean, parseConditions, parseDurationMs, SECOND, TIMER_MS_MAX, toCellError } from "../../../base/mod.ts";
import { INSTANCES_MAX } from "../../../host/home/mod.ts";
import { type ConfigReader, show } from "./config_reader.ts";

/** The settings of `[cell.cluster]`: how the cluster keeps a service. */
export interface ClusterConfig {
  /** `keep`: a number of replicas, or a mode. */
  keep?: number | (typeof KEEP_MODES)[number];
  /** `spread` */
  spread?: (typeof SPREADS)[number];
  /** `where`: canonical conditions. */
  where?: string[];
  /** `replace_after`: Infinity for "never". */
  replaceAfterMs?: number;
}

/** The keys of `[cell.cluster]`. */
export const CLUSTER_KEYS: readonly string[] = ["keep", "spread", "where", "replace_after"];

const KEEP_MODES = ["every-node", "exactly-one"] as const;
const SPREADS = ["region", "zone", "node"] as const;
/** A shorter time would replace a node that only restarts its agent. */
const REPLACE_AFTER_MS_MIN = 1 * SECOND;

/** Reads the value of `keep` or `--keep`. Throws RangeError, which says what was expected. */
export function parseKeep(value: unknown): NonNullable<ClusterConfig["keep"]> {
  const word = typeof value === "string" ? value.trim().toLowerCase().replace(/[_ ]/, "-") : undefined;
  const mode = KEEP_MODES.find((known) => known.replace("-", "") === word?.replace("-", ""));
  if (mode !== undefined) return mode;
  const count = word !== undefined && /^\d+$/.test(word) ? Number(word) : value;
  if (typeof count === "number" && Number.isInteger(count) && count >= 1 && count <= INSTANCES_MAX) return count;
  const advice = count === 0 ? " To run none for now: cell stop SERVICE" : didYouMean(word ?? "", KEEP_MODES);
  const expected = `a number from 1 to ${INSTANCES_MAX}, ${KEEP_MODES.join(" or ")}`;
  throw new RangeError(`expected ${expected}, found ${show(value)}${advice && `.${advice}`}`);
}

/** Reads the value of `replace_after` or `--replace-after`: milliseconds, Infinity for "never". Throws RangeError. */
export function parseReplaceAfter(value: unknown): number {
  const text = typeof value === "string" ? value.trim().toLowerCase() : "";
  if (text === "never") return Infinity;
  const found = parseDurationMs(text);
  if (found !== undefined && found >= REPLACE_AFTER_MS_MIN && found <= TIMER_MS_MAX) return Math.round(found);
  throw new RangeError(`expected a duration from "1s" to "24d" such as "30s", or "never", found ${show(value)}`);
}

/** Reads `[cell.cluster]`. Throws what `reader.refused` makes. */
export function readCluster(reader: ConfigReader, value: unknown): ClusterConfig {
  const table = reader.table("cell.cluster", value);
  reader.refuseUnknown("cell.cluster", table, CLUSTER_KEYS, adviceFor);
  const read = <T>(key: string, parse: (value: unknown) => T): T | undefined => {
    try {
      return table[key] === undefined ? undefined : parse(table[key]);
    } catch (error) {
      throw reader.refused(key, `[cell.cluster] ${key}: ${toCellError(error).message}`);
    }
  };
  const config = {
    keep: read("keep", parseKeep),
    spread: read("spread", parseSpread),
    where: read("where", parseWhere),
    replaceAfterMs: read("replace_after", parseReplaceAfter),
  };
  return Object.fromEntries(Object.entries(config).filter(([, found]) => found !== undefined));
}

function adviceFor(key: string): string {
  if (["replicas", "instances", "count"].includes(key)) return " The number of replicas is keep.";
  if (key === "constraints") return " Conditions are written as where.";
  return key === "labels" || key === "capacity" ? " It belongs to a machine: write it below [node] in node.toml." : "";
}

function parseSpread(value: unknown): ClusterConfig["spread"] {
  const spread = SPREADS.find((known) => typeof value === "string" && known === value.trim().toLowerCase());
  if (spread === undefined) throw new RangeError(`expected "region", "zone" or "node", found ${show(value)}`);
  return spread;
}

/** A single text counts as a list of one. */
function parseWhere(value: unknown): string[] {
  const list: unknown[] = Array.isArray(value) ? value : [value];
  const wrong = list.find((item) => typeof item !== "string");
  if (wrong !== undefined) throw new RangeError(`expected a list such as ["disk=ssd"], found ${show(wrong)}`);
  return parseConditions(list as string[]);
}
