import { formatOf, type ResolvedType } from "../types/mod.ts";
import { type CodecSourceBuilder, quote } from "./codec_source_builder.ts";

/*
 * Generates the code for constraints that are not part of fingerprints (a type's `checks`). They may differ between
 * callers and services of one species, so a caller skips them when it decodes a result: the service never guaranteed
 * them. See `CodecSourceBuilder.checks`.
 */

/** The significant digits that double and single precision always hold. Differences beyond them are rounding. */
const DOUBLE_DIGITS = 15;
const SINGLE_DIGITS = 6;

type Of<K extends ResolvedType["kind"]> = Extract<ResolvedType, { kind: K }>;

/** Returns statements that check a number against its type's `checks`. They also refuse NaN. */
export function furtherNumberCode(
  program: CodecSourceBuilder,
  type: Of<"number" | "integer">,
  value: string,
  at: string,
): string {
  const checks = program.checks(type);
  if (checks === undefined) return "";
  const round = type.kind === "number" && type.format === "f32" ? Math.fround : (bound: number): number => bound;
  const bound = (operator: string, limit: number | undefined, words: string): string =>
    limit === undefined
      ? ""
      : refusal(program, `!(${value} ${operator} ${round(limit)})`, `${words} ${limit}`, value, at);
  const { multipleOf } = checks;
  const digits = type.kind === "number" && type.format === "f32" ? SINGLE_DIGITS : DOUBLE_DIGITS;
  return bound(">=", checks.minimum, "at least") + bound("<=", checks.maximum, "at most") +
    bound(">", checks.exclusiveMinimum, "more than") + bound("<", checks.exclusiveMaximum, "less than") +
    (multipleOf === undefined
      ? ""
      : refusal(program, `!isMultiple(${value}, ${multipleOf}, ${digits})`, `a multiple of ${multipleOf}`, value, at));
}

/** Returns statements that check a bigint against its type's `checks`. */
export function furtherBigintCode(program: CodecSourceBuilder, type: Of<"bigint">, value: string, at: string): string {
  const checks = program.checks(type);
  if (checks === undefined) return "";
  const bound = (operator: string, limit: string | undefined, words: string): string =>
    limit === undefined
      ? ""
      : refusal(program, `${value} ${operator} ${BigInt(limit)}n`, `${words} ${limit}`, value, at);
  const { multipleOf } = checks;
  return bound("<", checks.minimum, "at least") + bound(">", checks.maximum, "at most") +
    bound("<=", checks.exclusiveMinimum, "more than") + bound(">=", checks.exclusiveMaximum, "less than") +
    (multipleOf === undefined
      ? ""
      : refusal(program, `${value} % ${BigInt(multipleOf)}n !== 0n`, `a multiple of ${multipleOf}`, value, at));
}

/** Statements that refuse a string by its format. Lengths and patterns are in `constraint_code.ts`. */
export function formatCode(program: CodecSourceBuilder, name: string | undefined, value: string, at: string): string {
  const format = formatOf(name);
  if (format === undefined) return "";
  const constant = program.constant(`format ${name}`, () => format);
  return program.refuseIf(
    `!${constant}.test(${value})`,
    () => `failure(${at}, ${quote(`expected a string of the format ${name}, found `)} + showText(${value}))`,
  );
}

/**
 * Returns statements that refuse an array with two equal elements. `items` returns an expression for the elements as
 * the receiver sees them.
 */
export function uniqueCode(
  program: CodecSourceBuilder,
  type: Of<"array" | "set">,
  items: () => string,
  at: string,
): string {
  if (type.kind !== "array" || !program.checks(type)?.uniqueItems) return "";
  return `{
const repeated = repeatedIndex(${items()});
${
    program.refuseIf(
      "repeated >= 0",
      () => `failure(${at}, "expected different items, found the one at " + repeated + " twice")`,
    )
  }}\n`;
}

/** Statements that refuse an object by how many of its properties are there. `count` is an expression for that. */
export function propertyCountCode(program: CodecSourceBuilder, type: Of<"object">, count: string, at: string): string {
  const { minProperties, maxProperties } = program.checks(type) ?? {};
  const bound = (operator: string, limit: number | undefined, words: string): string =>
    limit === undefined ? "" : refusal(
      program,
      `${count} ${operator} ${limit}`,
      `${words} ${limit} ${limit === 1 ? "property" : "properties"}`,
      `(${count})`,
      at,
    );
  return bound("<", minProperties, "at least") + bound(">", maxProperties, "at most");
}

function refusal(program: CodecSourceBuilder, condition: string, expected: string, found: string, at: string): string {
  return program.refuseIf(condition, () => `failure(${at}, ${quote(`expected ${expected}, found `)} + ${found})`);
}
