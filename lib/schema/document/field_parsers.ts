import { CellError, shortened } from "../../base/mod.ts";
import { LITERAL_LENGTH_MAX, NAME_LENGTH_MAX } from "../types/mod.ts";

/** An object in an untrusted document. */
export type Fields = { readonly [name: string]: unknown };

/** Validates the value at `path` of a document, and returns it. */
export type Reader<T> = (value: unknown, path: string) => T;

/** The readers of an object's optional fields, by the fields' names. */
export type Readers = { readonly [name: string]: Reader<unknown> };

export type Found<Table extends Readers> = { -readonly [Name in keyof Table]?: NonNullable<ReturnType<Table[Name]>> };

/** Creates the error for an invalid value at `path` in a document. */
export function fail(path: string, expected: string, ...found: [] | [unknown]): CellError {
  const at = path === "" ? "" : `${path.replace(/^\./, "")}: `;
  const shown = found.length === 0 ? "" : `, found ${show(found[0])}`;
  return new CellError("INVALID_ARGUMENT", `invalid schema document: ${at}${expected}${shown}`);
}

function show(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(shortened(value, 40));
  if (value === null || typeof value !== "object") return String(value);
  return Array.isArray(value) ? "an array" : "an object";
}

/** Validates that a value is an object, and returns it. */
export function record(value: unknown, path: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw fail(path, "expected an object", value);
  }
  return value as Fields;
}

/** Validates and returns the keys of an object. */
export function namesOf(value: unknown, path: string, countMax: number): string[] {
  const names = Object.keys(record(value, path));
  if (names.length > countMax) throw fail(path, `expected at most ${countMax} entries`, names.length);
  for (const name of names) {
    nameText(name, path);
    if (name === "__proto__") throw fail(path, "expected any name but this one", name);
  }
  return names;
}

/**
 * Reads the optional fields of an object, and omits a field whose reader returns undefined. The result has the order of
 * `readers`, which must not change: the hash of a package covers the text of the schemas that it imports.
 */
export function optional<Table extends Readers>(value: unknown, path: string, readers: Table): Found<Table> {
  const fields = record(value, path);
  const found: { [name: string]: unknown } = {};
  for (const name in readers) {
    const read = fields[name] === undefined ? undefined : readers[name]!(fields[name], `${path}.${name}`);
    if (read !== undefined) found[name] = read;
  }
  return found as Found<Table>;
}

/** The reader of an array, which reads each element with `read`. */
export function list<T>(lengthMax: number, read: Reader<T>): Reader<T[]> {
  return (value, path) => {
    if (!Array.isArray(value)) throw fail(path, "expected an array", value);
    if (value.length > lengthMax) throw fail(path, `expected at most ${lengthMax} elements`, value.length);
    return value.map((item, index) => read(item, `${path}[${index}]`));
  };
}

/** The reader of a well-formed string of at most `lengthMax` characters. */
export function text(lengthMax: number): Reader<string> {
  return (value, path) => {
    if (typeof value !== "string") throw fail(path, "expected a string", value);
    if (value.length > lengthMax) throw fail(path, `expected at most ${lengthMax} characters`, value.length);
    if (!value.isWellFormed()) throw fail(path, "expected Unicode without lone surrogates", value);
    return value;
  };
}

/** Validates the name of a method, a type, a property or the like. */
export const nameText: Reader<string> = text(NAME_LENGTH_MAX);

/** Validates a fingerprint of 16 hex digits. */
export function hash(value: unknown, path: string): string {
  if (typeof value !== "string" || !/^[0-9a-f]{16}$/.test(value)) throw fail(path, "expected 16 hex digits", value);
  return value;
}

/** Validates a flag. Undefined unless it is true. */
export function flag(value: unknown, path: string): true | undefined {
  if (typeof value !== "boolean") throw fail(path, "expected true", value);
  return value || undefined;
}

/** Validates a finite number. */
export function number(value: unknown, path: string): number {
  if (typeof value !== "number" || !Number.isFinite(value)) throw fail(path, "expected a number", value);
  return value;
}

/** Validates a non-negative integer. */
export function count(value: unknown, path: string): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw fail(path, "expected a whole number of at least 0", value);
}

/** Validates an integer as a decimal string. */
export function decimal(value: unknown, path: string): string {
  if (typeof value === "string" && /^(0|-?[1-9][0-9]{0,19})$/.test(value)) return value;
  throw fail(path, "expected an integer in decimal digits", value);
}

/** The reader of a string that must be one of `values`. */
export function oneOf<const Value extends string>(...values: Value[]): Reader<Value> {
  return (value, path) => {
    if (!values.includes(value as Value)) throw fail(path, `expected one of ${values.join(", ")}`, value);
    return value as Value;
  };
}

/** The value of a literal type. */
export function literal(value: unknown, path: string): string | number | boolean {
  if (typeof value === "boolean") return value;
  if (typeof value === "number" && Number.isFinite(value)) return value;
  if (typeof value === "string") return text(LITERAL_LENGTH_MAX)(value, path);
  throw fail(path, "expected a string, a number or a boolean", value);
}
