import { isFlat, type Literal, type MapShape, type ScalarKind, type Shape, type Slot, takesNil } from "../model/mod.ts";
import type { GoNames } from "./go_names.ts";
import { quoted } from "./go_syntax.ts";

/** A Go type, and expressions for the functions that write and read it. */
export interface Spelling {
  readonly type: string;
  readonly write: string;
  readonly read: string;
  /** Whether nil is a value of the type, so that absence needs no pointer. */
  readonly isNilable?: boolean;
  /** The plain slice or map type underlying one of the `CONTAINERS`. JSON encodes its nil as null. */
  readonly bare?: string;
}

const plain = (type: string, name: string): Spelling => ({ type, write: `write${name}`, read: `read${name}` });
const integer = (type: string, name: string): Spelling => ({ ...plain(type, name), write: `writeInteger[${type}]` });

const SCALARS: Readonly<Record<ScalarKind, Spelling>> = {
  unknown: plain("any", "Any"),
  nil: plain("struct{}", "Nil"),
  boolean: plain("bool", "Bool"),
  string: plain("string", "String"),
  bytes: { ...plain("[]byte", "Bytes"), isNilable: true },
  date: plain("time.Time", "Time"),
  f32: plain("float32", "Float32"),
  f64: plain("float64", "Float64"),
  i8: integer("int8", "Int8"),
  u8: integer("uint8", "Uint8"),
  i16: integer("int16", "Int16"),
  u16: integer("uint16", "Uint16"),
  i32: integer("int32", "Int32"),
  u32: integer("uint32", "Uint32"),
  i64: plain("int64", "Int64"),
  u64: plain("uint64", "Uint64"),
  bigint: { ...plain("*big.Int", "BigInt"), isNilable: true },
};

function wrapped(type: string, name: string, ...parts: Spelling[]): Spelling {
  const each = (direction: "write" | "read"): string =>
    `${direction}${name}(${parts.map((part) => part[direction]).join(", ")})`;
  return { type, write: each("write"), read: each("read"), isNilable: true };
}

function orNil(value: Spelling): Spelling {
  return value.isNilable
    ? wrapped(value.bare ?? value.type, "Nilable", value)
    : wrapped(`*${value.type}`, "Pointer", value);
}

/** Returns a slice or map type: plain in a client, and one of the `CONTAINERS` in a macro's output. */
function contained(plain: Spelling, container: string, { isClient, prefix }: GoNames): Spelling {
  // JSON encodes a plain []uint8 as base64.
  const isNilable = plain.type !== "[]uint8";
  return isClient ? plain : { ...plain, type: prefix + container, bare: plain.type, isNilable };
}

/**
 * Whether a shape is a recursive list or map in a macro's output, whose nil value must be written to JSON as an empty
 * list or map.
 */
export function isRecursiveContainer(shape: Shape, names: GoNames): boolean {
  return !names.isClient && shape.kind === "recursive" && ["list", "map"].includes(shape.of.kind);
}

/** Returns the Go type of a shape, and its read and write functions. */
export function spell(shape: Shape, names: GoNames): Spelling {
  switch (shape.kind) {
    case "constant": {
      const table = names.constant(shape);
      return { type: literalType(shape.value), write: `${table}.write`, read: `${table}.read` };
    }
    case "list": {
      const items = spell(shape.items, names);
      const list = contained(wrapped(`[]${items.type}`, "List", items), `ListOf[${items.type}]`, names);
      return isFlat(shape.items) ? { ...list, read: `readFlatList(${items.read})` } : list;
    }
    case "bytes":
      return contained(SCALARS.bytes, "ByteSlice", names);
    case "map":
      return spellMap(shape, names);
    case "nullable":
      return orNil(spell(shape.of, names));
    case "object":
    case "tuple":
    case "enum":
    case "recursive":
    case "union": {
      const type = names.of(shape);
      return {
        type,
        write: `${shape.kind === "union" ? "writeVariant" : "writeEncodable"}[${type}]`,
        read: shape.kind === "enum" ? `${names.internal("enum", shape)}.read` : names.internal("decode", shape),
        isNilable: shape.kind === "union" || (shape.kind === "recursive" && !isRecursiveContainer(shape, names)),
      };
    }
    default:
      return SCALARS[shape.kind];
  }
}

function spellMap(shape: MapShape, names: GoNames): Spelling {
  const key = shape.isRecord ? plain("string", "PropertyName") : spell(shape.key, names);
  const value = spell(shape.value, names);
  const both = `${key.type}, ${value.type}`;
  const entry = `${names.prefix}MapEntry[${both}]`;
  return isComparable(shape.key)
    ? contained(wrapped(`map[${key.type}]${value.type}`, "Map", key, value), `MapOf[${both}]`, names)
    : contained(wrapped(`[]${entry}`, "Entries", key, value), `ListOf[${entry}]`, names);
}

/** Whether a shape can be the key of a Go map. Go compares a `*big.Int` by its address. */
export function isComparable(key: Shape): boolean {
  if (key.kind === "union") return key.variants.every(({ shape }) => isComparable(shape));
  return key.kind !== "bigint" && key.kind !== "nullable";
}

/**
 * A slot's Go type and codec functions. For an optional slot, `isThere` returns the condition that a value is present.
 */
export interface SlotSpelling extends Spelling {
  readonly isThere?: (value: string) => string;
}

/** Like `spell`, for a property, a tuple element or a parameter. */
export function spellSlot(slot: Slot, names: GoNames, owner?: Shape): SlotSpelling {
  const { shape, isOptional, isIndirect } = slot;
  if (isOptional && takesNil(shape)) {
    const value = spell(shape.kind === "nullable" ? shape.of : shape, names);
    return {
      ...wrapped(`${names.prefix}Maybe[${value.type}]`, "Maybe", value),
      isThere: (value) => `!${value}.IsAbsent()`,
    };
  }
  const value = spell(shape, names);
  if (isOptional) return { ...orNil(value), isThere: (value) => `${value} != nil` };
  return isIndirect && holds(shape, owner!) ? wrapped(`*${value.type}`, "Required", value) : value;
}

/** Whether a struct contains another one with no pointer, slice, map or interface in between. */
function holds(outer: Shape, inner: Shape): boolean {
  const reached = new Set([outer]);
  for (const shape of reached) {
    if (shape.kind !== "object" && shape.kind !== "tuple") continue;
    for (const field of shape.fields) if (!field.isOptional) reached.add(field.shape);
  }
  return reached.has(inner);
}

/** The Go type of a literal that stands alone. */
export function literalType(value: Literal): string {
  if (typeof value === "bigint") return value < 2n ** 63n ? "int64" : "uint64";
  return typeof value === "string" ? "string" : typeof value === "number" ? "float64" : "bool";
}

/** A literal as an untyped constant. */
export function untypedLiteral(value: Literal): string {
  return typeof value === "string" ? quoted(value) : String(value);
}

/**
 * Returns the Go expression for a literal in the codec tables, where numbers are `float64` and bigints are
 * `bigLiteral`.
 */
export function wireLiteral(value: Literal): string {
  if (typeof value === "bigint") return `bigLiteral("${value}")`;
  return typeof value === "number" ? `float64(${value})` : untypedLiteral(value);
}

/** Returns the Go expression for the only possible value of a constant or nil shape. */
export function onlyValue(shape: Shape): string {
  return shape.kind === "constant" ? untypedLiteral(shape.value) : "struct{}{}";
}
