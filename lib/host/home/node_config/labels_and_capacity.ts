import { availableParallelism, totalmem } from "node:os";
import {
  BUILT_IN_LABELS,
  GIB,
  LABEL_RULE,
  type Labels,
  LABELS_BYTES_MAX,
  LABELS_MAX,
  labelWord,
} from "../../../base/mod.ts";
import type { NodeTableReader } from "./node_table_reader.ts";

/** The settings of `[node]` that decide which kept services a node gets. */
export interface NodeSpec {
  /** For `--where`, in lower case. @default none */
  readonly labels: Labels;
  /** The node's size beside the others; 0 takes no kept replica. @default min(cores, GiB of memory), not rounded */
  readonly capacity: number;
}

const CAPACITY_MAX = 10_000;

/** Reads `labels` and `capacity`. Throws FAILED_PRECONDITION, naming the line and the key. */
export function readNodeSpec(node: NodeTableReader): NodeSpec {
  return {
    labels: readLabels(node),
    capacity: node.value("capacity", `a number from 0 to ${CAPACITY_MAX}`, readCapacity, undefined) ??
      machineCapacity(),
  };
}

function readLabels(node: NodeTableReader): Labels {
  const labels = new Map<string, string>();
  const written = node.value("labels", 'a table such as { disk = "ssd" }', labelEntries, []);
  const unusable = (why: string) => node.unusable(`node.labels: ${why}`, "labels");
  for (const [writtenKey, writtenValue] of written) {
    const key = labelWord(writtenKey);
    if (key === undefined) throw unusable(`expected keys of ${LABEL_RULE}, found ${show(writtenKey)}`);
    if (BUILT_IN_LABELS.some((builtIn) => builtIn === key)) {
      throw unusable(`every node has the label ${key} already. Set ${key === "node" ? "id" : key} below [node]`);
    }
    if (labels.has(key)) throw unusable(`${key} is given twice`);
    const value = typeof writtenValue === "object" ? undefined : labelWord(String(writtenValue));
    if (value === undefined) throw unusable(`${key}: expected ${LABEL_RULE}, found ${show(writtenValue)}`);
    labels.set(key, value);
  }
  const bytes = [...labels].flat().join("").length;
  if (labels.size > LABELS_MAX || bytes > LABELS_BYTES_MAX) {
    throw unusable(
      `expected at most ${LABELS_MAX} labels of ${LABELS_BYTES_MAX} characters together, found ${labels.size} of ${bytes}`,
    );
  }
  return Object.fromEntries(labels);
}

/** The keys and values of a table, or of a list such as `["disk=ssd"]`, which is how `where` is written. */
function labelEntries(value: unknown): [string, unknown][] | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (!Array.isArray(value)) {
    return Object.getPrototypeOf(value) === Object.prototype ? Object.entries(value) : undefined;
  }
  const pairs = value.map((item) => typeof item === "string" ? item.split("=") : []);
  return pairs.every(({ length }) => length === 2) ? pairs as [string, string][] : undefined;
}

function readCapacity(value: unknown): number | undefined {
  const capacity = typeof value === "string" && value.trim() !== "" ? Number(value) : value;
  return typeof capacity === "number" && capacity >= 0 && capacity <= CAPACITY_MAX ? capacity : undefined;
}

/** A board with 512 MiB counts as a half. A container counts with its own limit. */
function machineCapacity(): number {
  return Math.min(availableParallelism(), Math.min(totalmem(), process.constrainedMemory() || Infinity) / GIB);
}

function show(value: unknown): string {
  return JSON.stringify(value).slice(0, 80);
}
