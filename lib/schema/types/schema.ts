/** The version of the schema document that this code reads and writes. */
export const SCHEMA_FORMAT = 1;

/**
 * A service's schema: what its exported functions take and give, as a JSON document. `docs/internals/schema.md` describes every
 * field; `parseSchema` is the only way in for a document from outside.
 */
export interface Schema {
  format: typeof SCHEMA_FORMAT;
  /** The service's name at the time the schema was made. Not part of the fingerprint. */
  name: string;
  doc?: string;
  /** The role of cell that answers, whatever its service is called; absent for users' code. Not part of the fingerprint. */
  role?: string;
  /** 16 hex digits: the first 8 bytes of the SHA-256 of the canonical form. */
  species: string;
  /** By name. A method's index on the wire is its place in the sorted list of names. */
  methods: { [name: string]: Method };
  /** Types that have a name in the source, so that recursion has an end and people recognise them. */
  types: { [name: string]: Definition };
}

/** What a comment says about something besides its description. People read it; no part of a fingerprint. */
export interface Annotations {
  title?: string;
  /** What to use instead; empty if the comment does not say. */
  deprecated?: string;
  /** As it is written. */
  default?: string;
  examples?: string[];
}

/** One exported function. */
export interface Method extends Annotations {
  doc?: string;
  /** 16 hex digits: the first 8 bytes of the SHA-256 of this method's canonical form. */
  gene: string;
  params: Param[];
  /** What the promise resolves to, or with `resultStream` what each item of the stream is. */
  result: Type;
  resultStream?: true;
  /** Set by `method({ idempotent: true }, ...)`; like `timeoutMs` not part of the gene. */
  idempotent?: true;
  timeoutMs?: number;
  /** The event that it handles; not part of the gene. The manifest has the other options of a handler. */
  on?: string;
  /** Set by `macro(...)`: `@expand` may name the method. Not part of the gene. */
  macro?: true;
}

/** One parameter. Its name is documentation: arguments travel by position. */
export interface Param extends Annotations {
  name: string;
  doc?: string;
  /** The parameter's type; with `rest` or `stream` the type of one element. */
  type: Type;
  optional?: true;
  /** `...values: T[]`: only the last parameter. */
  rest?: true;
  /** `AsyncIterable<T>`: at most one per method. Its place in the argument array holds nil. */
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
  type: Type;
  /** Only followed by other optional elements or the rest. */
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

/** Further constraints of numbers. A number is a multiple if its first 15 digits are those of one. */
export interface NumberChecks extends NumberBounds {
  exclusiveMinimum?: number;
  exclusiveMaximum?: number;
  multipleOf?: number;
}

/** Further constraints of bigints, as decimal strings. */
export type BigintChecks = { [Name in keyof NumberChecks]?: string };

/** Further constraints of strings. A reader passes over a `format` that `string_formats.ts` does not have. */
export interface TextChecks extends LengthBounds {
  patterns?: string[];
  format?: string;
}

/** Further constraints of arrays, sets and maps. */
export interface ItemChecks extends ItemBounds {
  /** Only arrays: no two elements are equal. */
  uniqueItems?: true;
}

/** Further constraints of objects. */
export interface ObjectChecks {
  /** Inclusive bounds in properties that are there, from `@minProperties` and `@maxProperties`. */
  minProperties?: number;
  maxProperties?: number;
  /** Constraints of the keys of an index signature, from an alias: `Record<Slug, number>`. */
  propertyNames?: TextChecks;
}

/**
 * A type that can cross the wire. `checks` are constraints that earlier versions passed over: they are enforced and are
 * no part of fingerprints, so that a file that has not changed is the same species to both.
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
