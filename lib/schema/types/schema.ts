/** The version of the schema document that this code reads and writes. */
export const SCHEMA_FORMAT = 1;

/**
 * A service's schema: the parameters and results of its exported functions, as a JSON document.
 * `docs/internals/schema.md` describes every field. Untrusted documents must pass through `parseSchema`.
 */
export interface Schema {
  format: typeof SCHEMA_FORMAT;
  /** The service's name at the time the schema was made. Not part of the fingerprint. */
  name: string;
  doc?: string;
  /**
   * The built-in role, such as the gateway, that serves this schema under any service name. Absent for users' code. Not
   * part of the fingerprint.
   */
  role?: string;
  /** The service's fingerprint: the first 8 bytes of the SHA-256 of the canonical form, as 16 hex digits. */
  species: string;
  /** The methods by name. A method's index on the wire is its position in the sorted list of names. */
  methods: { [name: string]: Method };
  /** The types that have a name in the source. Names allow recursion, and help people to recognise the types. */
  types: { [name: string]: Definition };
}

/** The informational tags of a doc comment. They are not part of any fingerprint. */
export interface Annotations {
  title?: string;
  /** The text of `@deprecated`, which may be empty. */
  deprecated?: string;
  /** The text of `@default`, as it is written. */
  default?: string;
  examples?: string[];
}

/** One exported function. */
export interface Method extends Annotations {
  doc?: string;
  /** The method's fingerprint: the first 8 bytes of the SHA-256 of its canonical form, as 16 hex digits. */
  gene: string;
  params: Param[];
  /** The type of the result or, with `resultStream`, of each item of the stream. */
  result: Type;
  resultStream?: true;
  /** Set by `method({ idempotent: true }, ...)`. Like `timeoutMs`, it is not part of the method's fingerprint. */
  idempotent?: true;
  /** Set by `method({ pure: true }, ...)`, with `idempotent`: the result depends on the arguments alone. */
  pure?: true;
  timeoutMs?: number;
  /**
   * The name of the event that the method handles; not part of its fingerprint. The package's manifest has the
   * handler's other options.
   */
  on?: string;
  /**
   * Set by `macro(...)`: an `@expand` tag may call this method to generate code. Not part of the method's fingerprint.
   */
  macro?: true;
}

/** One parameter. Arguments travel by position, so its name may change, but must not move to another position. */
export interface Param extends Annotations {
  name: string;
  doc?: string;
  /** The parameter's type; with `rest` or `stream` the type of one element. */
  type: Type;
  optional?: true;
  /** Marks a rest parameter, `...values: T[]`, which must be the last. */
  rest?: true;
  /** Marks a stream parameter, `AsyncIterable<T>`. A method has at most one, and it is nil in the argument array. */
  stream?: true;
}

/** A named type. */
export interface Definition extends Annotations {
  doc?: string;
  type: Type;
}

/** One property of an object. */
export interface Property extends Annotations {
  doc?: string;
  type: Type;
  /** May be absent; `undefined` counts as absent. */
  optional?: true;
}

/** One element of a tuple. */
export interface TupleElement {
  /** The element's name, as in `[from: string, to: string]`. Like a parameter's name, it is not part of a fingerprint. */
  label?: string;
  type: Type;
  /** Whether the element may be absent. Only optional elements or the rest may follow it. */
  optional?: true;
}

/** The number formats that `import type { ... } from "cell"` offers. */
export type IntegerFormat = "i8" | "u8" | "i16" | "u16" | "i32" | "u32";
/** The 64-bit formats are `bigint` in TypeScript. */
export type BigintFormat = "i64" | "u64";

/** Inclusive bounds, from `@minimum` and `@maximum`. */
export interface NumberBounds {
  minimum?: number;
  maximum?: number;
}

/** Inclusive bounds in elements, from `@minItems` and `@maxItems`. */
export interface ItemBounds {
  minItems?: number;
  maxItems?: number;
}

/** Inclusive bounds, from `@minLength` and `@maxLength`: UTF-16 code units for strings, bytes for bytes. */
export interface LengthBounds {
  minLength?: number;
  maxLength?: number;
}

/** The constraints of numbers that are not part of fingerprints. `multipleOf` compares the first 15 digits. */
export interface NumberChecks extends NumberBounds {
  exclusiveMinimum?: number;
  exclusiveMaximum?: number;
  multipleOf?: number;
}

/** The constraints of bigints that are not part of fingerprints, as decimal strings. */
export type BigintChecks = { [Name in keyof NumberChecks]?: string };

/**
 * The constraints of strings that are not part of fingerprints. A `format` that `string_formats.ts` lacks is ignored.
 */
export interface TextChecks extends LengthBounds {
  patterns?: string[];
  format?: string;
}

/** The constraints of arrays, sets and maps that are not part of fingerprints. */
export interface ItemChecks extends ItemBounds {
  /** Only arrays: no two elements are equal. */
  uniqueItems?: true;
}

/** The constraints of objects. They are not part of fingerprints. */
export interface ObjectChecks {
  /** Inclusive bounds on the number of present properties, from `@minProperties` and `@maxProperties`. */
  minProperties?: number;
  maxProperties?: number;
  /** Constraints of the keys of an index signature, from an alias: `Record<Slug, number>`. */
  propertyNames?: TextChecks;
}

/**
 * A serializable type. `checks` holds the constraints that older versions of Cell ignored. They are enforced but not
 * hashed, so an unchanged file has the same schema fingerprint in all versions.
 */
export type Type =
  | { kind: "unknown" }
  | { kind: "null" }
  /** `undefined` and `void`; nil on the wire. */
  | { kind: "undefined" }
  | { kind: "boolean" }
  /** A JavaScript number. `f32` is rounded to single precision. */
  | ({ kind: "number"; format?: "f32"; checks?: NumberChecks } & NumberBounds)
  | ({ kind: "integer"; format: IntegerFormat; checks?: NumberChecks } & NumberBounds)
  /** Without a format anything from -2^63 to 2^64-1. Bounds are decimal strings. */
  | { kind: "bigint"; format?: BigintFormat; minimum?: string; maximum?: string; checks?: BigintChecks }
  /** `pattern` is a JavaScript regular expression (flag `u`), not anchored. */
  | ({ kind: "string"; pattern?: string; checks?: TextChecks } & LengthBounds)
  | ({ kind: "bytes"; checks?: LengthBounds } & LengthBounds)
  | { kind: "date" }
  | { kind: "literal"; value: string | number | boolean }
  | { kind: "bigintLiteral"; value: string }
  | ({ kind: "array"; items: Type; checks?: ItemChecks } & ItemBounds)
  | ({ kind: "set"; items: Type; checks?: ItemBounds } & ItemBounds)
  | ({ kind: "map"; key: Type; value: Type; checks?: ItemBounds } & ItemBounds)
  | { kind: "tuple"; items: TupleElement[]; rest?: Type }
  /** `index` is the value type of a string index signature; `Record<string, T>` has no properties and an index. */
  | { kind: "object"; properties: { [name: string]: Property }; index?: Type; checks?: ObjectChecks }
  /** At least two members, no unions among them, told apart by `unionPlan`. */
  | { kind: "union"; members: Type[] }
  /** A name in `Schema.types`. */
  | { kind: "ref"; name: string };

/** The definitions that `ref`s of a type point into. */
export type Definitions = Schema["types"];
