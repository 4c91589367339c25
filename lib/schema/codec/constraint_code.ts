/*
 * Generates the code that checks constraints. A type's `checks` are not part of fingerprints. They may differ between
 * callers and services of one species, so a caller skips them when it decodes a result: the service never guaranteed
 * them. See `CodecSourceBuilder.checks`.
 */
import { counted } from "../../base/mod.ts";
import { BIGINT_RANGES, INTEGER_RANGES } from "../document/mod.ts";
import { compilePattern } from "../regex/mod.ts";
import { formatOf, type ItemBounds, type NumberChecks, type TextChecks, type TypeOf } from "../types/mod.ts";
import { type CodecSourceBuilder, quote } from "./codec_source_builder.ts";

/** The significant digits that double and single precision always hold. Differences beyond them are rounding. */
const DOUBLE_DIGITS = 15;
const SINGLE_DIGITS = 6;

/** Each bound of a number, the comparison that a value has to pass, and its words in a message. */
const BOUNDS = [
  ["minimum", ">=", "at least"],
  ["maximum", "<=", "at most"],
  ["exclusiveMinimum", ">", "more than"],
  ["exclusiveMaximum", "<", "less than"],
] as const;

/**
 * Statements that refuse a number outside of its type's range. `value` holds a number; for an integer format they also
 * make sure that it is one, and turn -0 into 0.
 */
export function checkNumber(
  program: CodecSourceBuilder,
  type: TypeOf<"number" | "integer">,
  value: string,
  at: string,
): string {
  let code = "";

  if (type.kind === "integer") {
    const [least, greatest] = INTEGER_RANGES[type.format];
    const truncated = type.format === "u32" ? `${value} >>> 0` : `${value} | 0`;
    const isRange32 = type.format === "u32" || type.format === "i32";
    const range = isRange32 ? "" : ` || ${value} < ${least} || ${value} > ${greatest}`;
    code += program.refuseIf(
      `(${truncated}) !== ${value}${range}`,
      () => `mismatch(${at}, ${quote(`${type.format}, an integer from ${least} to ${greatest}`)}, ${value})`,
    );
    code += `${value} = ${truncated};\n`;
  } else if (type.format === "f32") {
    code += program.refuseIf(
      `Math.fround(${value}) - Math.fround(${value}) !== 0 && ${value} - ${value} === 0`,
      () => `mismatch(${at}, "f32, a number of single precision", ${value})`,
    );
    code += `${value} = Math.fround(${value});\n`;
  }
  const isSingle = type.format === "f32";
  // Round the bounds to single precision too, so that a value that the sender accepted still passes after it was
  // rounded for the wire.
  const spell = (limit: number): string => `${isSingle ? Math.fround(limit) : limit}`;
  const isOff = (step: number): string => `!isMultiple(${value}, ${step}, ${isSingle ? SINGLE_DIGITS : DOUBLE_DIGITS})`;
  return code + checkBounds(program, [type, program.checks(type)], { spell, isOff }, value, at);
}

/** Statements that refuse a bigint outside of its type's range. */
export function checkBigint(program: CodecSourceBuilder, type: TypeOf<"bigint">, value: string, at: string): string {
  const [least, greatest] = BIGINT_RANGES[type.format ?? "any"];
  const name = type.format ?? "a bigint of at most 64 bits";
  const code = program.refuseIf(
    `${value} < ${least}n || ${value} > ${greatest}n`,
    () => `mismatch(${at}, ${quote(`${name}, from ${least} to ${greatest}`)}, ${value})`,
  );
  const spell = (limit: string): string => `${BigInt(limit)}n`;
  const isOff = (step: string): string => `${value} % ${spell(step)} !== 0n`;
  return code + checkBounds(program, [type, program.checks(type)], { spell, isOff }, value, at);
}

/** `spell` writes a limit as code, and `isOff` the condition that the value is no multiple of a step. */
function checkBounds<Limit extends number | string>(
  program: CodecSourceBuilder,
  tables: readonly ({ [Name in keyof NumberChecks]?: Limit } | undefined)[],
  { spell, isOff }: Record<"spell" | "isOff", (limit: Limit) => string>,
  value: string,
  at: string,
): string {
  let code = "";
  for (const { multipleOf, ...limits } of tables.filter((table) => table !== undefined)) {
    for (const [name, operator, words] of BOUNDS) {
      const limit = limits[name];
      if (limit === undefined) continue;
      // The comparisons are negated so that they also refuse NaN.
      code += bound(program, `!(${value} ${operator} ${spell(limit)})`, `${words} ${limit}`, value, at);
    }
    if (multipleOf !== undefined) code += bound(program, isOff(multipleOf), `a multiple of ${multipleOf}`, value, at);
  }
  return code;
}

/** Statements that refuse a string whose length or content its type does not allow. */
export function checkText(program: CodecSourceBuilder, type: TypeOf<"string">, value: string, at: string): string {
  const { pattern } = type;
  let code = checkLength(program, type.minLength, type.maxLength, ["character"], `${value}.length`, at);
  if (pattern !== undefined) {
    const compiled = compilePattern(pattern);
    const whole = program.constant(`pattern ${pattern}`, () => compiled);
    // The engine optimizes a regular expression that is called directly, which is three times as fast.
    const direct = program.constant(`expression ${pattern}`, () => compiled.expression);
    const { nativeLengthMax } = compiled;
    const test = nativeLengthMax === Infinity
      ? `${direct}.test(${value})`
      : `(${value}.length <= ${nativeLengthMax} ? ${direct} : ${whole}).test(${value})`;
    code += program.refuseIf(`!${test}`, () => `patternFailure(${at}, ${whole}, ${value})`);
  }
  const checks = program.checks(type);
  if (checks === undefined) return code;
  return code + checkFurtherText(program, checks, value, at);
}

/**
 * Returns statements that validate a string against its type's `checks`, the constraints that do not affect schema
 * fingerprints.
 */
export function checkFurtherText(program: CodecSourceBuilder, checks: TextChecks, value: string, at: string): string {
  const { patterns = [], ...lengths } = checks;
  const types: TypeOf<"string">[] = [
    { kind: "string", ...lengths },
    ...patterns.map((pattern) => ({ kind: "string", pattern } as const)),
  ];
  return types.map((type) => checkText(program, type, value, at)).join("") +
    formatCode(program, checks.format, value, at);
}

/** Statements that refuse binary data of a length that its type does not allow. */
export function checkBytes(program: CodecSourceBuilder, type: TypeOf<"bytes">, value: string, at: string): string {
  const checks = program.checks(type);
  return checkLength(program, type.minLength, type.maxLength, ["byte"], `${value}.length`, at) +
    (checks === undefined ? "" : checkBytes(program, { kind: "bytes", ...checks }, value, at));
}

/** Statements that refuse a number of elements that the type does not allow. */
export function checkItems(
  program: CodecSourceBuilder,
  type: ItemBounds & { checks?: ItemBounds },
  count: string,
): string {
  const checks = program.checks(type);
  return checkLength(program, type.minItems, type.maxItems, ["item"], count, "at") +
    (checks === undefined ? "" : checkLength(program, checks.minItems, checks.maxItems, ["item"], count, "at"));
}

function checkLength(
  program: CodecSourceBuilder,
  least: number | undefined,
  greatest: number | undefined,
  unit: [one: string, many?: string],
  found: string,
  at: string,
): string {
  let code = "";
  if (least !== undefined && least > 0) {
    code += bound(program, `${found} < ${least}`, `at least ${counted(least, ...unit)}`, found, at);
  }
  if (greatest !== undefined) {
    code += bound(program, `${found} > ${greatest}`, `at most ${counted(greatest, ...unit)}`, found, at);
  }
  return code;
}

/** Statements that refuse a string by its format. */
function formatCode(program: CodecSourceBuilder, name: string | undefined, value: string, at: string): string {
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
export function uniqueCode(program: CodecSourceBuilder, type: TypeOf<"array" | "set">, items: () => string): string {
  if (type.kind !== "array" || !program.checks(type)?.uniqueItems) return "";
  return `{
const repeated = repeatedIndex(${items()});
${
    program.refuseIf(
      "repeated >= 0",
      () => `failure(at, "expected different items, found the one at " + repeated + " twice")`,
    )
  }}\n`;
}

/** Statements that refuse an object by how many of its properties are there. `count` is an expression for that. */
export function propertyCountCode(program: CodecSourceBuilder, type: TypeOf<"object">, count: string): string {
  const { minProperties, maxProperties } = program.checks(type) ?? {};
  return checkLength(program, minProperties, maxProperties, ["property", "properties"], `(${count})`, "at");
}

/** Returns a statement that refuses a value outside a bound. */
function bound(program: CodecSourceBuilder, condition: string, expected: string, found: string, at: string): string {
  return program.refuseIf(condition, () => `failure(${at}, ${quote(`expected ${expected}, found `)} + ${found})`);
}
