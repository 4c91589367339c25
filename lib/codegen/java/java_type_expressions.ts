import { isFlat, type Lines, type Literal, type ScalarKind, type Shape, type Slot, takesNil } from "../model/mod.ts";
import type { JavaNames } from "./java_names.ts";
import { literalExpression, quoted } from "./java_syntax.ts";

/** A Java type, and an expression for its `WireCodec`. */
export interface Spelling {
  readonly type: string;
  /** The boxed type, for nullable values and type arguments. */
  readonly boxed: string;
  readonly codec: string;
}

const scalar = (codec: string, type: string, boxed: string = type): Spelling => ({
  type,
  boxed,
  codec: `WireCodecs.${codec}`,
});
const reference = (type: string, codec: string): Spelling => ({ type, boxed: type, codec });

const SCALARS: Readonly<Record<ScalarKind, Spelling>> = {
  unknown: reference("Object", "WireUnknown.CODEC"),
  nil: scalar("NIL", "Void"),
  boolean: scalar("BOOLEAN", "boolean", "Boolean"),
  string: scalar("STRING", "String"),
  bytes: scalar("BYTES", "byte[]"),
  date: scalar("DATE", "Instant"),
  f32: scalar("F32", "float", "Float"),
  f64: scalar("F64", "double", "Double"),
  i8: scalar("I8", "int", "Integer"),
  u8: scalar("U8", "int", "Integer"),
  i16: scalar("I16", "int", "Integer"),
  u16: scalar("U16", "int", "Integer"),
  i32: scalar("I32", "int", "Integer"),
  u32: scalar("U32", "long", "Long"),
  i64: scalar("I64", "long", "Long"),
  u64: scalar("U64", "BigInteger"),
  bigint: scalar("BIGINT", "BigInteger"),
};

/** Returns the Java type and the codec of a literal. */
export function spellLiteral(value: Literal): Spelling {
  return SCALARS[typeof value === "number" ? "f64" : typeof value as "string" | "boolean" | "bigint"];
}

/** The field of `WireTypes` that has the codec of a generated type. */
export function codecField(type: string): string {
  return `codec${type}`;
}

/** Returns the Java type and the codec of a shape. */
export function spell(shape: Shape, names: JavaNames): Spelling {
  switch (shape.kind) {
    case "constant": {
      const codec = `WireLiterals.constant(${quoted(shape.text)}, ${literalExpression(shape.value)})`;
      return { ...spellLiteral(shape.value), codec };
    }
    case "list": {
      const items = spell(shape.items, names);
      return reference(
        `List<${items.boxed}>`,
        `WireCodecs.${isFlat(shape.items) ? "flatList" : "list"}(${items.codec})`,
      );
    }
    case "map": {
      const key = shape.isRecord ? scalar("PROPERTY_NAME", "String") : spell(shape.key, names);
      const value = spell(shape.value, names);
      return reference(`Map<${key.boxed}, ${value.boxed}>`, `WireCodecs.map(${key.codec}, ${value.codec})`);
    }
    case "nullable": {
      const value = spell(shape.of, names);
      return reference(value.boxed, `${value.codec}.orNull()`);
    }
    case "object":
    case "tuple":
    case "enum":
    case "recursive":
    case "union":
      return reference(names.of(shape), `WireTypes.${codecField(names.of(shape))}`);
    default:
      return SCALARS[shape.kind];
  }
}

/** The Java type of a property, an element or a parameter, and an expression for its `WireField`. */
export interface SlotSpelling {
  readonly type: string;
  readonly field: string;
  /** The expression for an absent value. Undefined if the slot is required. */
  readonly absent?: string;
}

/** Like `spell`, for a property, a tuple element or a parameter. */
export function spellSlot({ name, shape, isOptional }: Slot, names: JavaNames): SlotSpelling {
  const { type, boxed, codec } = spell(shape, names);
  const field = (form: string): string => `WireField.${form}(${quoted(name)}, ${codec})`;
  if (!isOptional) return { type, field: field("required") };
  return takesNil(shape)
    ? { type: `Maybe<${boxed}>`, field: field("maybe"), absent: "Maybe.absent()" }
    : { type: boxed, field: field("optional"), absent: "null" };
}

/** A generated type: its declaration, and the statements that return its codec. */
export interface JavaType {
  readonly name: string;
  readonly declaration: Lines;
  readonly codec: Lines;
}

/** Returns the `implements` clause of a type that is a variant of these unions. */
export function implementing(unions: readonly string[]): string {
  return unions.length === 0 ? "" : ` implements ${unions.join(", ")}`;
}
