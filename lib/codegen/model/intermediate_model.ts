import type { ResolvedType, Schema } from "../../schema/mod.ts";

/**
 * The generators' view of a schema: references are resolved, constraints are dropped, types have names where needed,
 * and each union has a decision table. Names are raw text, which `identifiers.ts` converts to identifiers.
 */
export interface Model {
  /** The service's name, such as `my-service`. */
  readonly name: string;
  /** The name that clients call: `name`, or `ed25519:KEY/NAME` for a service of the open network. */
  readonly calledName: string;
  readonly species: string;
  /**
   * The fingerprint of the names of parameters and the labels of tuples. A client negotiates with a server of its own
   * species that has another one.
   */
  readonly positions: string;
  readonly doc: Doc;
  /** The methods, in the order of their wire indexes. */
  readonly methods: readonly Operation[];
  /** All shapes that the methods use, indexed by `id`. Shapes may form cycles. */
  readonly shapes: readonly Shape[];
  /** The named shapes, in the order in which to allocate identifiers. Those named in the source come first. */
  readonly declarations: readonly Declaration[];
  /** The declarations, each after those that it contains by value. Lists, maps and indirect slots do not count. */
  readonly buildOrder: readonly Declaration[];
  /** The end of every `negotiate` payload: the schema's named types as MessagePack. */
  readonly negotiationTail: Uint8Array;
  readonly schema: Schema;
}

/** One named type and the types that it reaches, as the built-in macros need them. It has no methods. */
export interface TypeModel extends Pick<Model, "name" | "methods" | "declarations" | "buildOrder"> {
  readonly root: ObjectShape;
  readonly schema: Pick<Schema, "types">;
}

/** Either kind of model, for code that only names and declares types. */
export type Declarations = Model | TypeModel;

/** A doc comment. Its lines have no control characters, but each generator must still escape its comment terminator. */
export interface Doc {
  /** The description, then constraints and defaults as tags: `@minLength 3`. */
  readonly lines: readonly string[];
  /** The deprecation note, on one line. Empty if the source gives none. */
  readonly deprecated?: string;
}

/** A method of the service. */
export interface Operation {
  /** The method's name on the wire. */
  readonly name: string;
  readonly doc: Doc;
  /** The method's index in request frames. It is valid for a server with the same schema fingerprint (species). */
  readonly index: number;
  /** The fingerprint of the method's signature, as 16 hex digits. */
  readonly gene: string;
  readonly params: readonly Parameter[];
  /** The shape of the result, or of one item of a streamed result. `nil` if the method returns nothing. */
  readonly result: Shape;
  readonly isResultStream: boolean;
  readonly isIdempotent: boolean;
  /** The start of this method's `negotiate` payload. `Model.negotiationTail` follows it. */
  readonly negotiationHead: Uint8Array;
}

/**
 * A property, an element of a tuple, or a parameter. It may be optional (`isOptional`), nullable (`shape.kind ===
 * "nullable"`), or both. In an optional slot, nil on the wire is read as absent, unless `takesNil(shape)`.
 */
export interface Slot {
  /** A property's name on the wire, a parameter's name, or `item0` for an element. */
  readonly name: string;
  readonly doc: Doc;
  readonly shape: Shape;
  readonly isOptional: boolean;
  /**
   * Whether the slot's type contains, by value, the struct that the slot belongs to. To break that cycle, Rust needs a
   * box, and C and Go need a pointer.
   */
  readonly isIndirect: boolean;
}

/**
 * A method's parameter. For a rest or stream parameter, the shape is that of one element. On the wire, a stream's
 * argument is nil.
 */
export interface Parameter extends Slot {
  readonly form: "single" | "rest" | "stream";
}

/** A literal of the schema. */
export type Literal = string | number | boolean | bigint;

/** The kinds of scalar shapes. `nil` covers null, undefined and void. */
export type ScalarKind =
  | ("unknown" | "nil" | "boolean" | "string" | "bytes" | "date")
  | ("f32" | "f64" | "i8" | "u8" | "i16" | "u16" | "i32" | "u32" | "i64" | "u64" | "bigint");

/** A type of the model. Two shapes are the same type exactly if they are the same object. */
export type Shape = ScalarShape | ConstantShape | ListShape | MapShape | NullableShape | Declaration;

/** A shape that most languages have to declare under a name. */
export type Declaration = ObjectShape | TupleShape | EnumShape | UnionShape | RecursiveShape;

interface Identified {
  /** The shape's index in `Model.shapes`. */
  readonly id: number;
  /** The type's name in error messages, after "expected". */
  readonly text: string;
  /** The type with its constraints. Only a model that keeps constraints has it. */
  readonly source?: ResolvedType;
}

interface Named extends Identified {
  /**
   * The name in the source, or a description of where the type occurs, such as `greet result`. It need not be unique.
   */
  readonly name: string;
  readonly doc: Doc;
}

/** A scalar shape, such as a number or a string. */
export interface ScalarShape extends Identified {
  readonly kind: ScalarKind;
}

/**
 * The shape of a single literal value. A generated struct needs no field for a required property of this shape, because
 * the value never varies.
 */
export interface ConstantShape extends Identified {
  readonly kind: "constant";
  readonly value: Literal;
}

/** An array or a set. */
export interface ListShape extends Identified {
  readonly kind: "list";
  readonly items: Shape;
}

/** A `Map` or a `Record`. The key is a scalar, a constant, an enum or a union of those. */
export interface MapShape extends Identified {
  readonly kind: "map";
  readonly key: Shape;
  readonly value: Shape;
  /** Whether the map is a `Record`, whose keys are strings other than `__proto__`. */
  readonly isRecord: boolean;
}

/** A shape that adds nil to a shape that does not allow it. */
export interface NullableShape extends Identified {
  readonly kind: "nullable";
  readonly of: Shape;
}

/** An object with zero or more declared properties. */
export interface ObjectShape extends Named {
  readonly kind: "object";
  /** The properties, in the order in which they are written. */
  readonly fields: readonly Slot[];
  /** The shape of undeclared properties. If absent, a decoder skips them. */
  readonly index?: Shape;
  /**
   * Whether a value may come in a result and go back in an argument. It then carries the undeclared properties, which a
   * newer release has added, back to the service that sent them.
   */
  readonly isCarrier?: true;
}

/** A tuple. Absent elements are omitted at the end, and encoded as nil elsewhere. */
export interface TupleShape extends Named {
  readonly kind: "tuple";
  readonly fields: readonly Slot[];
  readonly rest?: Shape;
}

/** Two or more literals, perhaps of different types. */
export interface EnumShape extends Named {
  readonly kind: "enum";
  readonly members: readonly { readonly name: string; readonly value: Literal }[];
}

/** A list or map that contains itself with no other declaration in between: `type Nest = Nest[]`. */
export interface RecursiveShape extends Named {
  readonly kind: "recursive";
  readonly of: ListShape | MapShape;
}

/**
 * Two or more variants, none of which is nil, nullable, unknown, an enum or a union. A reader finds the variant so:
 *
 * 1. The candidates are `byRow[row of the value]`. With none, fail: `expected ${text}`.
 * 2. While several are possible, run the next of `mapTests` on a map, or of `listTests` on a list. `possible` and
 *    `keeping` both begin as the candidates, and are intersected with each outcome. If none is possible, fail at the
 *    test's place: `expected ${test.expected}`.
 * 3. Take those in both sets or, if there are none, the possible ones. Try them in the order of `byRow`. The first that
 *    reads the value is the variant; if none does, the first one's error counts.
 *
 * Tries nest, so a reader gives up after 65,536 failed tries of lists and maps plus one per byte of the message.
 */
export interface UnionShape extends Named {
  readonly kind: "union";
  readonly variants: readonly Variant[];
  /** For each category of wire value in `ROWS`, the indexes of the variants that such a value may be. */
  readonly byRow: readonly (readonly number[])[];
  readonly mapTests: readonly PlaceTest<string>[];
  /** The tests of list elements, by ascending index. */
  readonly listTests: readonly PlaceTest<number>[];
}

/** A member of a union. */
export interface Variant {
  /** The basis of the variant's identifier: its tag, its type's name or its kind. */
  readonly name: string;
  readonly shape: Shape;
}

/**
 * The categories of values, by their first byte on the wire. `bigint` is the lead byte 0xcf or 0xd3, `number` is any
 * other integer or float, and `date` is any extension. `absent` is a missing property or element.
 */
export const ROWS = [
  "absent",
  "nil",
  "false",
  "true",
  "number",
  "bigint",
  "string",
  "bytes",
  "date",
  "list",
  "map",
] as const;

/** A test of one property or element of a value, which narrows down the variants of a union. */
export interface PlaceTest<Place extends string | number = string | number> {
  readonly at: Place;
  /** The expected value, as error messages describe it. */
  readonly expected: string;
  /** The variants that remain if the tested property or element equals one of these strings or numbers. */
  readonly literals: readonly ({ readonly value: string | number } & Outcome)[];
  /** The variants that remain if the tested value is not in `literals`, for each category of wire value in `ROWS`. */
  readonly rows: readonly Outcome[];
}

/** The variants that remain after a `PlaceTest`, as ascending indexes. */
export interface Outcome {
  /** The variants that allow the tested value. */
  readonly possible: readonly number[];
  /** The variants that declare the tested property or element. The others would drop it. */
  readonly keeping: readonly number[];
}

/** Whether nil is a value of a shape. */
export function takesNil({ kind }: Shape): boolean {
  return kind === "nil" || kind === "nullable" || kind === "unknown";
}

/** Whether a shape has only numbers, booleans and null. */
export function isFlat(shape: Shape): boolean {
  if (shape.kind === "nullable") return isFlat(shape.of);
  return /^(?:nil|boolean|f32|f64|[iu](?:8|16|32))$/.test(shape.kind);
}

/** Whether a shape has a name. */
export function isDeclaration(shape: Shape): shape is Declaration {
  return "name" in shape;
}

/** Returns the shape of the map that holds an object's undeclared properties. */
export function recordOf(value: Shape): MapShape {
  return { kind: "map", id: -1, text: "a map", key: { kind: "string", id: -1, text: "string" }, value, isRecord: true };
}

/** Whether every value of a map's key is a string. JSON then has the map as an object, not as a list of pairs. */
export function isTextKey(key: Shape): boolean {
  if (key.kind === "union") return key.variants.every(({ shape }) => isTextKey(shape));
  if (key.kind === "enum") return key.members.every(({ value }) => typeof value === "string");
  return key.kind === "string" || (key.kind === "constant" && typeof key.value === "string");
}

/** Whether a property or tuple element needs a field. A required one with only one possible value does not. */
export function hasField({ isOptional, shape }: Slot): boolean {
  return isOptional || (shape.kind !== "constant" && shape.kind !== "nil");
}

/** The shapes of the values that a shape holds directly. The keys of a map do not count. */
export function partsOf(shape: Shape): Shape[] {
  switch (shape.kind) {
    case "list":
      return [shape.items];
    case "map":
      return [shape.value];
    case "nullable":
    case "recursive":
      return [shape.of];
    case "object":
      return [...shape.fields.map((field) => field.shape), ...shape.index ? [shape.index] : []];
    case "tuple":
      return [...shape.fields.map((field) => field.shape), ...shape.rest ? [shape.rest] : []];
    case "union":
      return shape.variants.map((variant) => variant.shape);
    default:
      return [];
  }
}
