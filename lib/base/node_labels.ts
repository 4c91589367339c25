/**
 * Labels describe a node, and conditions choose nodes by their labels. Both are kept in lower case, so `Disk = "SSD"` meets
 * `disk=ssd`.
 */
import { ID_LABEL, isPin, pinnedNodesIn } from "./pinned_nodes.ts";
import { CellError } from "./errors.ts";

/** A node's labels, such as `{ disk: "ssd" }`. */
export type Labels = { readonly [key: string]: string };

/** Every node has these labels; `node.toml` cannot set them as labels. */
export const BUILT_IN_LABELS = ["node", "region", "zone"] as const;

/** The limits keep the records of a node and of a service within one datagram. */
export const LABELS_MAX = 16;
const CONDITIONS_MAX = 8;
export const LABELS_BYTES_MAX = 240;

/** The characters of a label's key and of its value, for error messages. */
export const LABEL_RULE = "1 to 63 letters, digits, dots, hyphens, underscores and slashes";

const WORD_PATTERN = /^[a-z0-9][a-z0-9._/-]{0,62}$/;
const CONDITION_PATTERN = /^([^=!\s]+)\s*(==?|!=)\s*(["']?)([^=!\s"']+)\3$/;
const SHOWN_LENGTH_MAX = 80;

/** Returns the canonical form of a label's key or value; undefined if the text is invalid. */
export function labelWord(text: string): string | undefined {
  const word = text.trim().toLowerCase();
  return WORD_PATTERN.test(word) ? word : undefined;
}

/**
 * The canonical form of conditions: `key=value` or `key!=value`, sorted, each once. One text may hold several, separated by
 * commas. Throws INVALID_ARGUMENT for a malformed condition, for two that no node can meet, and for too many.
 */
export function parseConditions(texts: readonly string[]): string[] {
  const conditions = [...new Set(texts.flatMap((text) => text.split(",")).map(parseCondition))].sort();
  const bytes = conditions.join("").length;
  if (conditions.length > CONDITIONS_MAX || bytes > LABELS_BYTES_MAX) {
    const expected = `at most ${CONDITIONS_MAX} conditions of ${LABELS_BYTES_MAX} characters together`;
    throw new CellError("INVALID_ARGUMENT", `expected ${expected}, found ${conditions.length} of ${bytes}`);
  }
  for (const condition of conditions) {
    const { key, value, isEqual } = partsOf(condition);
    const sameKey = conditions.filter((other) => partsOf(other).key === key);
    const unmet = isEqual ? unmetCondition(sameKey, { [key]: value }) : undefined;
    if (unmet !== undefined) throw new CellError("INVALID_ARGUMENT", `no node can meet both ${condition} and ${unmet}`);
  }
  return conditions;
}

/**
 * The first canonical condition that the labels do not meet. A node without the key meets `key!=value`, and a node that
 * one pin names meets all pins.
 */
export function unmetCondition(conditions: readonly string[], labels: Labels): string | undefined {
  return conditions.find((condition) => {
    if (isPin(condition)) return !pinnedNodesIn(conditions).some(({ node }) => node === labels[ID_LABEL]);
    const { key, value, isEqual } = partsOf(condition);
    return (labels[key] === value) !== isEqual;
  });
}

/** Returns a node's labels plus the built-in labels `node`, `region` and `zone`. */
export function withBuiltInLabels(labels: Labels, place: { node: string; region: string; zone: string }): Labels {
  return { ...labels, ...Object.fromEntries(BUILT_IN_LABELS.map((key) => [key, place[key].toLowerCase()])) };
}

function parseCondition(text: string): string {
  const [, writtenKey = "", operator, , writtenValue = ""] = CONDITION_PATTERN.exec(text.trim()) ?? [];
  const key = labelWord(writtenKey);
  const value = labelWord(writtenValue);
  if (key !== undefined && value !== undefined) return `${key}${operator === "!=" ? "!=" : "="}${value}`;
  const rule = operator === undefined ? "" : `: both sides have ${LABEL_RULE}`;
  const found = JSON.stringify(text.slice(0, SHOWN_LENGTH_MAX));
  throw new CellError("INVALID_ARGUMENT", `expected a condition such as disk=ssd or region!=eu, found ${found}${rule}`);
}

function partsOf(condition: string): { key: string; value: string; isEqual: boolean } {
  const at = condition.indexOf("=");
  const isEqual = condition[at - 1] !== "!";
  return { key: condition.slice(0, isEqual ? at : at - 1), value: condition.slice(at + 1), isEqual };
}
