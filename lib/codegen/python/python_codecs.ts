import {
  type Literal,
  type Model,
  type Operation,
  type Outcome,
  type PlaceTest,
  ROWS,
  type Shape,
  type Slot,
  type UnionShape,
} from "../model/mod.ts";
import { hexString, listed, literal } from "./python_syntax.ts";

/** The Python runtime's constants for the categories of wire values, in the order of `ROWS`. */
const ROW_NAMES = "_ABSENT _NONE _FALSE _TRUE _NUMBER _LONG _TEXT _BINARY _TIME _LIST _MAP".split(" ");

const CLASSES = { list: "_List", map: "_Map", object: "_Object", tuple: "_Tuple", union: "_Union" } as const;

/**
 * Generates the statements that create the runtime's codec for each shape. They first create all codecs, and then link
 * their parts.
 */
export function codecs({ shapes }: Model): string[] {
  const made = shapes.flatMap((shape) => {
    const source = construction(shape);
    return source === undefined ? [] : [source];
  });
  const defined = shapes.flatMap((shape) => {
    const parts = partsOf(shape.kind === "recursive" ? shape.of : shape);
    return parts === undefined ? [] : [listed(`${codec(shape)}.define(`, parts, ")")];
  });
  return [...made, ...defined];
}

function codec(shape: Shape): string {
  if (Object.hasOwn(CLASSES, shape.kind) || ["constant", "enum", "nullable", "recursive"].includes(shape.kind)) {
    return `_T${shape.id}`;
  }
  return shape.kind === "nil" ? "_NOTHING" : `_${shape.kind.toUpperCase()}`;
}

function construction(shape: Shape): string | undefined {
  const call = (name: string, ...args: string[]): string => listed(`${codec(shape)} = ${name}(`, args, ")");
  const literals = (values: Literal[]): string => {
    const list = (isBigint: boolean): string =>
      listed("[", values.filter((value) => (typeof value === "bigint") === isBigint).map(literal), "]", 1);
    return call("_Literals", literal(shape.text), list(false), list(true));
  };
  switch (shape.kind) {
    case "constant":
      return literals([shape.value]);
    case "enum":
      return literals(shape.members.map(({ value }) => value));
    case "nullable":
      return call("_Nullable", codec(shape.of));
    case "recursive":
      return call(CLASSES[shape.of.kind], literal(shape.text));
    case "list":
    case "map":
    case "object":
    case "tuple":
    case "union":
      return call(CLASSES[shape.kind], literal(shape.text));
    default:
      return undefined;
  }
}

function partsOf(shape: Shape): string[] | undefined {
  switch (shape.kind) {
    case "list":
      return [codec(shape.items)];
    case "map":
      return [codec(shape.key), codec(shape.value), literal(shape.isRecord)];
    case "object":
      return [slots(shape.fields, ({ name }) => name), ...(shape.index ? [codec(shape.index)] : [])];
    case "tuple":
      return [slots(shape.fields, (_, index) => index), ...(shape.rest ? [codec(shape.rest)] : [])];
    case "union":
      return unionParts(shape);
    default:
      return undefined;
  }
}

function slots(fields: readonly Slot[], place: (slot: Slot, index: number) => string | number): string {
  const items = fields.map((slot, index) =>
    `_Slot(${literal(place(slot, index))}, ${codec(slot.shape)}${slot.isOptional ? ", True" : ""})`
  );
  return listed("[", items, "]", 1);
}

function unionParts({ variants, byRow, mapTests, listTests }: UnionShape): string[] {
  const rows = byRow.flatMap((indexes, row) =>
    indexes.length === 0 ? [] : [`${ROW_NAMES[row]}: [${indexes.join(", ")}]`]
  );
  const tests = ([["map", mapTests], ["list", listTests]] as const).flatMap(([row, tests]) =>
    tests.length === 0 ? [] : [listed(`${ROW_NAMES[ROWS.indexOf(row)]}: [`, tests.map(test), "]", 2)]
  );
  return [
    listed("[", variants.map(({ shape }) => codec(shape)), "]", 1),
    listed("{", rows, "}", 1),
    listed("{", tests, "}", 1),
  ];
}

function test({ at, expected, literals, rows }: PlaceTest): string {
  const set = (indexes: readonly number[]): string => indexes.length === 0 ? "set()" : `{${indexes.join(", ")}}`;
  const outcome = ({ possible, keeping }: Outcome): string => `(${set(possible)}, ${set(keeping)})`;
  const byLiteral = literals.map((entry) => `${literal(entry.value)}: ${outcome(entry)}`);
  const byRow = rows.flatMap((entry, row) =>
    entry.possible.length === 0 ? [] : [`${ROW_NAMES[row]}: ${outcome(entry)}`]
  );
  return listed(
    "_Test(",
    [literal(at), literal(expected), listed("{", byLiteral, "}", 4), listed("{", byRow, "}", 4)],
    ")",
    3,
  );
}

/** Returns the name of the generated Python variable that describes a method to the runtime, such as `_M0`. */
export function methodObject({ index }: Operation): string {
  return `_M${index}`;
}

/**
 * Returns the statement that creates the runtime's object for a method. `result` is the annotation of the method's
 * result.
 */
export function methodStatement(method: Operation, result: string): string {
  const { params } = method;
  const [rest, items] = (["rest", "stream"] as const).map((form) => params.find((param) => param.form === form));
  // A stream argument is sent as nil.
  const nil: Shape = { kind: "nil", id: -1, text: "null" };
  const fixed = params.filter((param) => param !== rest)
    .map((param) => param === items ? { ...param, shape: nil, isOptional: true } : param);
  return listed(`${methodObject(method)}: _Method[${result}] = _Method(`, [
    literal(method.name),
    String(method.index),
    literal(method.gene),
    slots(fixed, (_, index) => index),
    codec(method.result),
    hexString(method.negotiationHead),
    ...(rest ? [`rest=${codec(rest.shape)}`] : []),
    ...(items ? [`items=${codec(items.shape)}`] : []),
    ...(method.isResultStream ? ["is_stream=True"] : []),
    ...(method.isIdempotent ? ["is_idempotent=True"] : []),
  ], ")");
}
