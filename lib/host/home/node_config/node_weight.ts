import { readFileSync } from "node:fs";
import { decodeLossily } from "../../../base/mod.ts";
import { between, parseToml, parseValue, valueAt, type ValueType } from "../../toml/mod.ts";

/** The value type of `[node] weight`. */
export const WEIGHT: ValueType<number> = between(0, 1000, "a number from 0 to 1000");
/** The default of `[node] weight`. */
export const WEIGHT_DEFAULT = 1;

/**
 * Reads only the weight from `node.toml`. Every worker needs it, and the full parser would keep the table of all keys
 * in the worker's memory.
 */
export function readNodeWeight(path: string): number {
  return parseValue(WEIGHT, valueAt(parseToml(nodeTextOf(path)), ["node", "weight"]) ?? WEIGHT_DEFAULT);
}

/**
 * Reads `node.toml` as UTF-8 or UTF-16. Invalid bytes are tolerated, since only comments can contain non-ASCII text and
 * they must not keep the agent from starting.
 */
export function nodeTextOf(path: string): string {
  return decodeLossily(readFileSync(path));
}
