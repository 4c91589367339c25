import { counted } from "../../base/mod.ts";
import { BIGINT_RANGES, INTEGER_RANGES } from "../document/mod.ts";
import { compilePattern } from "../regex/mod.ts";
import type { ItemBounds, ResolvedType, TextChecks } from "../types/mod.ts";
import { formatCode, furtherBigintCode, furtherNumberCode } from "./unfingerprinted_constraint_code.ts";
import { type CodecSourceBuilder, quote } from "./codec_source_builder.ts";

type NumberType = Extract<ResolvedType, { kind: "number" | "integer" }>;
type BigintType = Extract<ResolvedType, { kind: "bigint" }>;
type TextType = Extract<ResolvedType, { kind: "string" }>;
type BytesType = Extract<ResolvedType, { kind: "bytes" }>;

/** Returns a statement that refuses a value outside a bound. */
function bound(
  program: CodecSourceBuilder,
  condition: string,
  expected: string,
  found: string,
  at: string,
): string {
  return program.refuseIf(condition, () => `failure(${at}, ${quote(`expected ${expected}, found `)} + ${found})`);
}

/**
 * Statements that refuse a number outside of its type's range. `value` holds a number; for an integer format they also
 * make sure that it is one, and turn -0 into 0.
 */
export function checkNumber(program: CodecSourceBuilder, type: NumberType, value: string, at: string): string {
  let code = "";
  let { minimum, maximum } = type;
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
    // Round the bounds to single precision too, so that a value that the sender accepted still passes after it was
    // rounded for the wire.
    if (minimum !== undefined) minimum = Math.fround(minimum);
    if (maximum !== undefined) maximum = Math.fround(maximum);
    code += program.refuseIf(
      `Math.fround(${value}) - Math.fround(${value}) !== 0 && ${value} - ${value} === 0`,
      () => `mismatch(${at}, "f32, a number of single precision", ${value})`,
    );
    code += `${value} = Math.fround(${value});\n`;
  }
  // The comparisons are negated so that they also refuse NaN.
  if (minimum !== undefined) {
    code += bound(program, `!(${value} >= ${minimum})`, `at least ${type.minimum}`, value, at);
  }
  if (maximum !== undefined) code += bound(program, `!(${value} <= ${maximum})`, `at most ${type.maximum}`, value, at);
  return code + furtherNumberCode(program, type, value, at);
}

/** Statements that refuse a bigint outside of its type's range. */
export function checkBigint(program: CodecSourceBuilder, type: BigintType, value: string, at: string): string {
  const [least, greatest] = BIGINT_RANGES[type.format ?? "any"];
  const name = type.format ?? "a bigint of at most 64 bits";
  let code = program.refuseIf(
    `${value} < ${least}n || ${value} > ${greatest}n`,
    () => `mismatch(${at}, ${quote(`${name}, from ${least} to ${greatest}`)}, ${value})`,
  );
  if (type.minimum !== undefined) {
    code += bound(program, `${value} < ${BigInt(type.minimum)}n`, `at least ${BigInt(type.minimum)}`, value, at);
  }
  if (type.maximum !== undefined) {
    code += bound(program, `${value} > ${BigInt(type.maximum)}n`, `at most ${BigInt(type.maximum)}`, value, at);
  }
  return code + furtherBigintCode(program, type, value, at);
}

/** Statements that refuse a string whose length or content its type does not allow. */
export function checkText(program: CodecSourceBuilder, type: TextType, value: string, at: string): string {
  const { pattern } = type;
  let code = checkLength(program, type.minLength, type.maxLength, "character", `${value}.length`, at);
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
  const types: TextType[] = [
    { kind: "string", ...lengths },
    ...patterns.map((pattern) => ({ kind: "string", pattern } as const)),
  ];
  return types.map((type) => checkText(program, type, value, at)).join("") +
    formatCode(program, checks.format, value, at);
}

/** Statements that refuse binary data of a length that its type does not allow. */
export function checkBytes(program: CodecSourceBuilder, type: BytesType, value: string, at: string): string {
  const checks = program.checks(type);
  return checkLength(program, type.minLength, type.maxLength, "byte", `${value}.length`, at) +
    (checks === undefined ? "" : checkBytes(program, { kind: "bytes", ...checks }, value, at));
}

/** Statements that refuse a number of elements that the type does not allow. */
export function checkItems(
  program: CodecSourceBuilder,
  type: ItemBounds & { checks?: ItemBounds },
  count: string,
  at: string,
): string {
  const checks = program.checks(type);
  return checkLength(program, type.minItems, type.maxItems, "item", count, at) +
    (checks === undefined ? "" : checkLength(program, checks.minItems, checks.maxItems, "item", count, at));
}

function checkLength(
  program: CodecSourceBuilder,
  least: number | undefined,
  greatest: number | undefined,
  unit: string,
  found: string,
  at: string,
): string {
  let code = "";
  if (least !== undefined && least > 0) {
    code += bound(program, `${found} < ${least}`, `at least ${counted(least, unit)}`, found, at);
  }
  if (greatest !== undefined) {
    code += bound(program, `${found} > ${greatest}`, `at most ${counted(greatest, unit)}`, found, at);
  }
  return code;
}
