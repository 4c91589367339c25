import type { ByteReader, ByteWriter } from "../../../base/mod.ts";
import type { Comparison, Condition, Operation, RangeOptions, Transaction } from "../command.ts";
import {
  readFlag,
  readKey,
  readList,
  readOneOf,
  readOptional,
  writeFlag,
  writeKey,
  writeList,
  writeOneOf,
  writeOptional,
  writeValue,
  writeWhole,
} from "./field_codec.ts";
import { validKey } from "../key.ts";
import { OPERATIONS_MAX, VALUE_BYTES_MAX } from "../store_limits.ts";
import type { Selection } from "../key_selection.ts";

/**
 * A condition is its kind (u8) and key, and then
 *
 *     exists           0  flag
 *     value            1  comparison u8, value behind its length (u32)
 *     version          2  comparison u8, number u64; the same for create_revision 3, mod_revision 4 and lease 5
 *
 * An operation is its kind (u8), and then
 *
 *     put              0  key, flag: text; lease u64, value behind its length (u32)
 *     delete           1  selection
 *     range            2  selection, limit u64 (2^53 - 1: none), flags: reverse, keys only; flag and the key to go on
 *                         behind
 *
 * A selection is its kind (u8), and then: key 0, prefix 1, both with a key; from 2, with a key, a flag, and the key
 * before which it ends if that is 1.
 */
const CONDITIONS = [
  "exists",
  "value",
  "version",
  "create_revision",
  "mod_revision",
  "lease",
] as const satisfies readonly Condition["kind"][];
const COMPARISONS: readonly Comparison[] = ["equal", "different", "less", "greater"];
const OPERATIONS = ["put", "delete", "range"] as const satisfies readonly Operation["kind"][];
const SELECTIONS = ["key", "prefix", "from"] as const;

export function writeTransaction(writer: ByteWriter, { conditions, success, failure }: Transaction): void {
  writeList(writer, conditions, OPERATIONS_MAX, "conditions of a transaction", (one) => writeCondition(writer, one));
  for (const branch of [success, failure]) {
    writeList(writer, branch, OPERATIONS_MAX, "operations of a transaction", (one) => writeOperation(writer, one));
  }
}

export function readTransaction(reader: ByteReader): Transaction {
  const conditions = readList(reader, OPERATIONS_MAX, "conditions", () => readCondition(reader));
  const success = readList(reader, OPERATIONS_MAX, "operations", () => readOperation(reader));
  const failure = readList(reader, OPERATIONS_MAX, "operations", () => readOperation(reader));
  return { kind: "transaction", conditions, success, failure };
}

function writeCondition(writer: ByteWriter, condition: Condition): void {
  writeOneOf(writer, CONDITIONS, condition.kind);
  writeKey(writer, condition.key);
  if (condition.kind === "exists") return writeFlag(writer, condition.expected);
  writeOneOf(writer, COMPARISONS, condition.is);
  if (condition.kind === "value") writeValue(writer, condition.value);
  else writeWhole(writer, condition.number, "the number of a condition");
}

function readCondition(reader: ByteReader): Condition {
  const kind = readOneOf(reader, CONDITIONS, "the kind of a condition");
  const key = readKey(reader, "the key of a condition");
  if (kind === "exists") return { kind, key, expected: readFlag(reader, "whether a key exists") };
  const is = readOneOf(reader, COMPARISONS, "a comparison");
  if (kind === "value") return { kind, key, is, value: reader.block(VALUE_BYTES_MAX, "the value of a condition") };
  return { kind, key, is, number: reader.uint53("the number of a condition") };
}

function writeOperation(writer: ByteWriter, operation: Operation): void {
  writeOneOf(writer, OPERATIONS, operation.kind);
  if (operation.kind === "put") {
    validKey(operation.key);
    writeKey(writer, operation.key);
    writeFlag(writer, operation.isText);
    writeWhole(writer, operation.lease, "a lease");
    return writeValue(writer, operation.value);
  }
  writeSelection(writer, operation.selection);
  if (operation.kind === "range") writeOptions(writer, operation.options);
}

function readOperation(reader: ByteReader): Operation {
  const kind = readOneOf(reader, OPERATIONS, "the kind of an operation");
  if (kind === "put") {
    const key = readKey(reader, "a key");
    const isText = readFlag(reader, "whether a value is text");
    const lease = reader.uint53("a lease");
    return { kind, key, isText, lease, value: reader.blockCopy(VALUE_BYTES_MAX, "a value") };
  }
  const selection = readSelection(reader);
  return kind === "delete" ? { kind, selection } : { kind, selection, options: readOptions(reader) };
}

function writeSelection(writer: ByteWriter, selection: Selection): void {
  const kind = "key" in selection ? "key" : "prefix" in selection ? "prefix" : "from";
  writeOneOf(writer, SELECTIONS, kind);
  if ("key" in selection) return writeKey(writer, selection.key);
  if ("prefix" in selection) return writeKey(writer, selection.prefix);
  writeKey(writer, selection.from);
  writeOptionalKey(writer, selection.to);
}

function readSelection(reader: ByteReader): Selection {
  const kind = readOneOf(reader, SELECTIONS, "the kind of a selection");
  const key = readKey(reader, "a selected key");
  if (kind === "key") return { key };
  return kind === "prefix" ? { prefix: key } : { from: key, to: readOptionalKey(reader) };
}

function writeOptions(writer: ByteWriter, { limit, isReverse, keysOnly, after }: RangeOptions): void {
  writeOptional(writer, limit);
  writeFlag(writer, isReverse ?? false);
  writeFlag(writer, keysOnly ?? false);
  writeOptionalKey(writer, after);
}

function readOptions(reader: ByteReader): RangeOptions {
  const limit = readOptional(reader, "the limit of a range");
  const isReverse = readFlag(reader, "whether a range is reversed");
  const keysOnly = readFlag(reader, "whether a range has keys only");
  return { limit, isReverse, keysOnly, after: readOptionalKey(reader) };
}

function writeOptionalKey(writer: ByteWriter, key: string | undefined): void {
  writeFlag(writer, key !== undefined);
  if (key !== undefined) writeKey(writer, key);
}

function readOptionalKey(reader: ByteReader): string | undefined {
  return readFlag(reader, "whether there is a key") ? readKey(reader, "a key") : undefined;
}
