import { didYouMean, parseDurationMs, shortened } from "../../base/mod.ts";
import { isTable } from "./toml_file.ts";

/** An error shows at most this many characters of a value. */
const SHOWN_LENGTH_MAX = 80;

/** The values that a key takes, and their parser. */
export interface ValueType<T> {
  /** Describes the valid values. It follows "expected " in errors, and appears in the reference. */
  readonly expected: string;
  /** The valid keywords, for "did you mean" suggestions. */
  readonly names?: readonly string[];
  /** Parses a value; undefined if it is invalid. It may throw instead, to give a more specific message. */
  read(value: unknown): T | undefined;
}

/** An error about one entry of a value that is a table. The reader names that entry and its line. */
export class EntryError extends RangeError {
  constructor(readonly entry: string, why: string) {
    super(why);
  }
}

/** Reads a value. Throws RangeError, which says what was expected and found, or what the type throws. */
export function parseValue<T>(type: ValueType<T>, value: unknown): T {
  const found = value === undefined ? undefined : type.read(value);
  if (found !== undefined) return found;
  const near = typeof value === "string" ? didYouMean(value, type.names ?? []) : "";
  throw new RangeError(`expected ${type.expected}, found ${showValue(value)}${near && `.${near}`}`);
}

/** A value of a TOML document as an error shows it. */
export function showValue(value: unknown): string {
  if (value === undefined) return "nothing";
  if (Array.isArray(value)) return "a list";
  if (isTable(value)) return "a table";
  if (typeof value === "object") return `the date ${String(value)}`;
  return shortened(typeof value === "string" ? JSON.stringify(value) : String(value), SHOWN_LENGTH_MAX);
}

/** Wraps a parser of strings so that it rejects all other values. */
export function fromText<T>(read: (text: string) => T | undefined): (value: unknown) => T | undefined {
  return (value) => typeof value === "string" ? read(value) : undefined;
}

/** Reads a number, which may be written in quotes. */
export function numberIn(value: unknown): number | undefined {
  if (typeof value === "string" && value.trim() !== "") return Number(value);
  return typeof value === "number" ? value : undefined;
}

/** Whether a value is 0, with or without a unit. */
export function isZero(value: unknown): boolean {
  return /^0\s*[a-z]*$/i.test(String(value).trim());
}

/** The value type of strings that pass `isValid`; by default, of all non-empty strings. */
export function text(expected: string, isValid = (text: string) => text !== ""): ValueType<string> {
  return { expected, read: fromText((text) => isValid(text) && !text.includes("\0") ? text : undefined) };
}

/** The value type of numbers from `min` to `max`. `read` extracts the number from the TOML value. */
export function between(min: number, max: number, expected: string, read = numberIn): ValueType<number> {
  const inBounds = (found = NaN) => found >= min && found <= max ? found : undefined;
  return { expected, read: (value) => inBounds(read(value)) };
}

/** A whole number from `min` to `max`. */
export function wholeNumber(min: number, max: number): ValueType<number> {
  const read = (value: unknown) => Number.isInteger(numberIn(value)) ? numberIn(value) : undefined;
  return between(min, max, `a whole number from ${min} to ${max}`, read);
}

/** The value type of durations such as "5s", parsed to milliseconds. `min` and `max` use the same notation. */
export function duration(min: string, max: string): ValueType<number> {
  const expected = `a duration in quotes from "${min}" to "${max}"`;
  const bounded = () => between(parseDurationMs(min)!, parseDurationMs(max)!, expected, fromText(parseDurationMs));
  // Parse the bounds lazily, because every worker loads the key declarations at start-up.
  return { expected, read: (value) => bounded().read(value) };
}

/** One of these words, in any letter case. */
export function oneOf<const Word extends string>(names: readonly Word[]): ValueType<Word> {
  const expected = `"${names.slice(0, -1).join('", "')}" or "${names.at(-1)}"`;
  return { expected, names, read: fromText((text) => names.find((name) => name === text.trim().toLowerCase())) };
}

/** The value type of booleans, which may be written in quotes. */
export const BOOLEAN: ValueType<boolean> = {
  expected: "true or false",
  read: (value) =>
    typeof value === "object" ? undefined : [true, false].find((is) => `${is}` === `${value}`.toLowerCase()),
};

/** A list of at most `max` items. A single item counts as a list of one. `item.expected` describes the whole list. */
export function listOf<T>(item: ValueType<T>, max = Infinity): ValueType<T[]> {
  const read = (list: unknown[]) => list.length > max ? undefined : list.map((value) => parseValue(item, value));
  return { expected: item.expected, read: (value) => read(Array.isArray(value) ? value : [value]) };
}

/**
 * Returns a value type that parses with `type` and converts with `refine`. `refine` rejects a value in the same ways as
 * `ValueType.read`.
 */
export function refined<T, Refined>(type: ValueType<T>, refine: (value: T) => Refined | undefined): ValueType<Refined> {
  return { ...type, read: (value) => refine(parseValue(type, value)) };
}
