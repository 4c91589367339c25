import { readFileSync } from "node:fs";
import { textEncodingOf } from "../../../base/mod.ts";
import { between, parseToml, parseValue, valueAt, type ValueType } from "../../toml/mod.ts";

/** The values of `[node] weight`. */
export const WEIGHT: ValueType<number> = between(0, 1000, "a number from 0 to 1000");
/** The weight of a node that names none. */
export const WEIGHT_DEFAULT = 1;

/** Reads the weight alone from `node.toml`: every worker asks for it, and would keep the table of all keys in memory. */
export function readNodeWeight(path: string): number {
  return parseValue(WEIGHT, valueAt(parseToml(nodeTextOf(path)), ["node", "weight"]) ?? WEIGHT_DEFAULT);
}

/**
 * The text of `node.toml`, in UTF-8 or UTF-16. Only its comments can have letters beyond ASCII. One in another encoding keeps no
 * agent from starting.
 */
export function nodeTextOf(path: string): string {
  const bytes = readFileSync(path);
  return new TextDecoder(textEncodingOf(bytes)).decode(bytes);
}
