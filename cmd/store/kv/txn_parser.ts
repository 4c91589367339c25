import { CellError, UsageError } from "../../../lib/base/mod.ts";
import { NestingGauge } from "../../../lib/schema/json/mod.ts";
import type { Condition, CountingOperation, Operation } from "../../../lib/store/client/mod.ts";
import { OPERATIONS_MAX } from "../../../lib/store/kv/mod.ts";

/** A transaction parsed from the user's input. */
export interface WrittenTxn {
  if: Condition[];
  then: CountingOperation[];
  else: Operation[];
}

/** The comparison operators that may follow `if KEY`. */
const COMPARISONS: { readonly [sign: string]: NonNullable<Condition["is"]> } = {
  "=": "equal",
  "!=": "different",
  "<": "less",
  ">": "greater",
};
const CONDITION = "if KEY exists, if KEY missing, if KEY = VALUE, or if KEY revision = NUMBER; also !=, < and >";
/** The maximum number of words to read from a line. No valid line has that many. */
const WORDS_MAX = 32;
/** The syntax of each operation. */
const OPERATIONS = {
  put: "put KEY VALUE",
  add: "add KEY NUMBER",
  del: "del KEY, or del --prefix PREFIX",
  get: "get KEY",
  ls: "ls PREFIX",
} as const;

/** Parses a transaction in the line notation. Throws a UsageError that names the invalid line. */
export function readTxnText(text: string): WrittenTxn {
  const txn: WrittenTxn = { if: [], then: [], else: [] };
  let number = 0;
  for (const [line] of text.matchAll(/[^\n]*\n?/g)) {
    assertLength(txn);
    const where = `line ${++number}`;
    const [first, ...rest] = wordsOf(line, where);
    if (first === undefined || first.startsWith("#")) continue;
    if (first === "if") txn.if.push(conditionOf(rest, where));
    else if (first !== "else") txn.then.push(operationOf([first, ...rest], where));
    else {
      const operation = operationOf(rest, where);
      if (operation.op === "add") throw new UsageError(`${where}: add cannot follow else`);
      txn.else.push(operation);
    }
  }
  if (txn.else.length > 0 && txn.then.some(({ op }) => op === "add")) {
    throw new UsageError(
      "a transaction has add or else, not both: add retries the transaction when another client changes the key",
    );
  }
  assertWrittenOnce(txn.then);
  return txn;
}

/**
 * Returns a check that rejects deeply nested UTF-8 JSON while its chunks arrive. For other encodings, the parser checks
 * the depth.
 */
export function depthCheck(): (chunk: Uint8Array) => void {
  const gauge = new NestingGauge("the transaction");
  let isJson: boolean | undefined;
  return (chunk) => {
    isJson ??= new TextDecoder().decode(chunk).trimStart().startsWith("{");
    if (isJson) gauge.add(chunk);
  };
}

/** Throws INVALID_ARGUMENT if a transaction has more conditions, or more operations in a branch, than the store takes. */
export function assertLength(txn: WrittenTxn): void {
  if (Math.max(txn.if.length, txn.then.length, txn.else.length) <= OPERATIONS_MAX) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `a transaction has at most ${OPERATIONS_MAX} conditions, and as many operations in each branch`,
  );
}

/** Splits a line at whitespace. A word in double quotes is parsed as a JSON string. */
function wordsOf(line: string, where: string): string[] {
  return [...line.matchAll(/"(?:[^"\\]|\\.)*"(?=\s|$)|\S+/g).take(WORDS_MAX)].map(([word]) => {
    if (!word.startsWith('"')) return word;
    try {
      return JSON.parse(word) as string;
    } catch {
      throw new UsageError(`${where}: expected text in double quotes as JSON has it, found ${word}`);
    }
  });
}

function conditionOf(words: readonly string[], where: string): Condition {
  const [key, what, ...rest] = words;
  const fail = () => new UsageError(`${where}: expected ${CONDITION}; found "if ${words.join(" ")}"`);
  if (key === undefined || what === undefined) throw fail();
  if (what === "exists" || what === "missing") {
    if (rest.length > 0) throw fail();
    return { key, exists: what === "exists" };
  }
  const isRevision = what === "revision";
  const [sign = "", value, ...more] = isRevision ? rest : [what, ...rest];
  const is = Object.hasOwn(COMPARISONS, sign) ? COMPARISONS[sign] : undefined;
  if (is === undefined || value === undefined || more.length > 0) throw fail();
  if (!isRevision) return { key, is, value };
  if (!/^\d+$/.test(value)) throw fail();
  return { key, is, mod_revision: Number(value) };
}

function operationOf(words: readonly string[], where: string): CountingOperation {
  const [name = "", key, value] = words;
  const form = Object.hasOwn(OPERATIONS, name) ? OPERATIONS[name as keyof typeof OPERATIONS] : undefined;
  if (form === undefined) {
    throw new UsageError(`${where}: expected if, else, ${Object.keys(OPERATIONS).join(", ")}; found "${name}"`);
  }
  const operation = words.length === form.split(",")[0]!.split(" ").length
    ? plainOperation(name, key!, value!)
    : undefined;
  if (operation !== undefined) return operation;
  if (name === "del" && key === "--prefix" && words.length === 3 && value !== "") {
    return { op: "delete", prefix: value! };
  }
  const quoted = name === "put" && words.length > 3 ? '. A value with blanks stands in "double quotes"' : "";
  throw new UsageError(`${where}: expected ${form}; found "${words.join(" ")}"${quoted}`);
}

/** Builds an operation. Returns undefined if the amount of `add` is not an integer, or `del --prefix` has no prefix. */
function plainOperation(name: string, key: string, value: string): CountingOperation | undefined {
  switch (name) {
    case "put":
      return { op: "write", key, value };
    case "add":
      return /^[+-]?\d+$/.test(value) ? { op: "add", key, by: BigInt(value) } : undefined;
    case "del":
      return key === "--prefix" ? undefined : { op: "delete", key };
    case "get":
      return { op: "range", key };
    default:
      return { op: "range", prefix: key };
  }
}

/** Throws if another operation also writes the key of an `add`, which starts from the value before the transaction. */
function assertWrittenOnce(operations: readonly CountingOperation[]): void {
  for (const operation of operations) {
    if (operation.op !== "add") continue;
    const { key } = operation;
    const others = operations.filter((other) =>
      other !== operation && other.op !== "range" &&
      (other.key === key || (other.op === "delete" && other.prefix !== undefined && key.startsWith(other.prefix)))
    );
    if (others.some(({ op }) => op === "add")) {
      throw new UsageError(`a transaction adds to "${key}" more than once: add the sum instead`);
    }
    if (others.length > 0) throw new UsageError(`a transaction that adds to "${key}" cannot also put or delete it`);
  }
}
