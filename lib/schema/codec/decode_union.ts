import { type Decision, nilMeaning, type ScalarCategory, type UnionPlan, unionPlan } from "../unions/mod.ts";
import { type Type, type TypeOf, unionMembers } from "../types/mod.ts";
import { checkBigint, checkNumber, checkText } from "./constraint_code.ts";
import { bigintCode, equals, numberCode, textCode } from "./decode_scalars.ts";
import type { DecoderSource } from "./decoder_source.ts";
import { propertySuffix, quote } from "./codec_source_builder.ts";
import { ListChooser, MapChooser } from "./union_member_chooser.ts";
import { textBytes } from "./wire_layout.ts";

/** The maximum number of a union's literals that the decoder compares one by one. With more, it uses a lookup table. */
const COMPARED_LITERALS_MAX = 16;

/** Returns code that reads a union. `T | null` is inlined as a test before T; any other union gets a function. */
export function unionCode(
  source: DecoderSource,
  written: Type,
  type: TypeOf<"union">,
  target: string,
  at: string,
): string {
  const { program } = source;
  const { definitions } = program;
  const members = unionMembers(type, definitions);
  const others = members.filter((member) => member.kind !== "null" && member.kind !== "undefined");
  if (others.length === 1 && members.length > 1) {
    return `if (B[p] === 192) { p++; ${target} = ${nilMeaning(type, definitions)}; }
else {
${source.read(others[0]!, target, at, program.expected(written))}}\n`;
  }
  return source.call(source.functionOf(written, type), target, at, "d");
}

const IS_BYTES = "B[p] >= 196 && B[p] <= 198";

/** Returns the body of a union's decoder, which branches on the value's first byte. */
export function unionBody(source: DecoderSource, written: Type, target: string, at: string): string {
  const { program } = source;
  const plan = unionPlan(written, program.definitions);
  const expected = program.expected(written);
  const cases: [condition: string, code: string][] = [];
  const add = (condition: string, type: Type | undefined): void => {
    if (type !== undefined) cases.push([condition, source.read(type, target, at)]);
  };
  if (plan.admitsNull || plan.admitsUndefined) {
    cases.push(["B[p] === 192", `p++;\n${target} = ${plan.admitsNull ? "null" : "undefined"};\n`]);
  }
  for (const item of plan.booleans) cases.push([`B[p] === ${item ? 195 : 194}`, `p++;\n${target} = ${item};\n`]);
  addStrings(source, cases, plan, target, expected, at);
  const hasNumber = plan.numbers.length > 0 || plan.number !== undefined;
  if (plan.bigints.length > 0 || plan.bigint !== undefined) {
    // If the union allows both numbers and bigints, only the 64-bit integer encodings are decoded as bigints.
    const isBigint = hasNumber ? "B[p] === 207 || B[p] === 211" : "isNumberLead(B[p])";
    cases.push([isBigint, readBigintOf(source, plan, target, expected, at)]);
  }
  if (hasNumber) cases.push(["isNumberLead(B[p])", readNumberOf(source, plan, target, expected, at)]);
  if (plan.scalars.bytes === undefined) add(IS_BYTES, plan.bytes);
  else cases.push([IS_BYTES, readFirst(source, plan, "bytes", [], target, at)]);
  add("B[p] === 214 || B[p] === 215 || B[p] === 199", plan.date);
  const isList = "B[p] >= 144 && B[p] < 160 || B[p] === 220 || B[p] === 221";
  add(isList, plan.list);
  if (plan.lists !== undefined) cases.push([isList, readDecided(source, plan.lists, target, at)]);
  const isMap = "B[p] >= 128 && B[p] < 144 || B[p] === 222 || B[p] === 223";
  add(isMap, plan.map);
  if (plan.maps !== undefined) cases.push([isMap, readDecided(source, plan.maps, target, at)]);
  if (plan.objects !== undefined) cases.push([isMap, readDiscriminated(source, plan.objects, target, at)]);
  const branches = cases.map(([condition, code]) => `if (${condition}) {\n${code}} else `);
  return branches.join("") + program.refuse(() => `wireMismatch(${at}, ${expected}, s, p)`);
}

function addStrings(
  source: DecoderSource,
  cases: [condition: string, code: string][],
  plan: UnionPlan,
  target: string,
  expected: string,
  at: string,
): void {
  const { program } = source;
  if (plan.strings.length === 0 && plan.string === undefined) return;
  if (plan.strings.length <= COMPARED_LITERALS_MAX) {
    for (const value of plan.strings) {
      const bytes = textBytes(value);
      cases.push([equals(program, bytes), `p += ${bytes.length};\n${target} = ${quote(value)};\n`]);
    }
  }
  const isText = "B[p] >= 160 && B[p] < 192 || B[p] >= 217 && B[p] <= 219";
  if (plan.scalars.string !== undefined) {
    cases.push([isText, readFirst(source, plan, "string", plan.strings, target, at)]);
    return;
  }
  const literals = program.constant(`set ${JSON.stringify(plan.strings)}`, () => new Set(plan.strings));
  const read = textCode(source, target, expected, at, Infinity);
  const check = plan.string === undefined
    ? program.refuseIf(`!${literals}.has(${target})`, () => `mismatch(${at}, ${expected}, ${target})`)
    : `if (!${literals}.has(${target})) {\n${checkText(program, plan.string, target, at)}}\n`;
  cases.push([isText, read + check]);
}

function readNumberOf(source: DecoderSource, plan: UnionPlan, target: string, expected: string, at: string): string {
  const { program } = source;
  if (plan.scalars.number !== undefined) return readFirst(source, plan, "number", plan.numbers, target, at);
  const isLiteral = plan.numbers.length === 0
    ? "false"
    : `${program.constant(`numbers ${plan.numbers}`, () => new Set(plan.numbers))}.has(${target})`;
  const check = plan.number === undefined
    ? program.refuseIf(`!${isLiteral}`, () => `mismatch(${at}, ${expected}, ${target})`)
    : `if (!${isLiteral}) {\n${checkNumber(program, plan.number, target, at)}}\n`;
  return numberCode(source, { kind: "number" }, target, at, expected) + check;
}

function readBigintOf(source: DecoderSource, plan: UnionPlan, target: string, expected: string, at: string): string {
  const { program } = source;
  if (plan.scalars.bigint !== undefined) return readFirst(source, plan, "bigint", [], target, at);
  const values = plan.bigints.map(BigInt);
  const isLiteral = values.length === 0
    ? "false"
    : `${program.constant(`bigints ${values}`, () => new Set(values))}.has(${target})`;
  const check = plan.bigint === undefined
    ? program.refuseIf(`!${isLiteral}`, () => `mismatch(${at}, ${expected}, ${target})`)
    : `if (!${isLiteral}) {\n${checkBigint(program, plan.bigint, target, at)}}\n`;
  return bigintCode(source, target, expected, at) + check;
}

/**
 * Returns code that decodes a scalar as one of `literals`, or as the first union member in `category` that accepts it.
 */
function readFirst(
  source: DecoderSource,
  plan: UnionPlan,
  category: ScalarCategory,
  literals: readonly (string | number)[],
  target: string,
  at: string,
): string {
  const members: Type[] = [
    ...plan.scalars[category]!,
    ...literals.map((value) => ({ kind: "literal", value } as const)),
  ];
  const decoders = `[${members.map((member) => source.entry(member)).join(", ")}]`;
  return `s.position = p;
${target} = decodeFirstScalar(${decoders}, s, d${source.program.path(at)});
p = s.position;\n`;
}

/**
 * Returns code that picks a union member with the decision table and decodes it. If several members remain, the first
 * that accepts the value wins.
 */
function readDecided(source: DecoderSource, decision: Decision, target: string, at: string): string {
  const { program } = source;
  const chooser = program.constant(
    `chooser ${program.local()}`,
    () => typeof decision.tests[0]?.at === "number" ? new ListChooser(decision) : new MapChooser(decision),
  );
  const decoders = decision.members.map((member) => source.functionOf(member, member));
  const choice = program.local();
  const cases = decoders.map((decoder, index) => `case ${index}: {\n${source.call(decoder, target, at)}break;\n}\n`);
  return `const ${choice} = ${chooser}.choose(s, p);
switch (${choice}) {
${cases.join("")}default: {
s.position = p;
${target} = decodeFirst(chosen(${choice}, [${decoders.join(", ")}]), s, d + 1${program.path(at)});
p = s.position;
}
}\n`;
}

/**
 * Returns code that decodes a discriminated union. It expects the tag as the first property, and otherwise searches for
 * it. It then decodes the object from its start.
 */
function readDiscriminated(
  source: DecoderSource,
  objects: NonNullable<UnionPlan["objects"]>,
  target: string,
  at: string,
): string {
  const { program } = source;
  const key = textBytes(objects.property);
  const keyName = program.constant(`name ${objects.property}`, () => new TextEncoder().encode(objects.property));
  const values = objects.members.flatMap((member) => member.values);
  const tag = program.functionFor({}, (name) => tagFunction(source, name, objects));
  const choices = objects.members.map(({ values: own, type }) =>
    `${own.map((value) => `case ${values.indexOf(value)}:`).join(" ")} {\n${source.read(type, target, at)}break;\n}\n`
  );
  const names = quote(values.map((value) => JSON.stringify(value)).join(" | "));
  const place = `${at} + ${propertySuffix(objects.property)}`;
  const refusal = program.refuse(() =>
    `n < 0 ? mismatch(${place}, ${names}, undefined) : wireMismatch(${place}, ${names}, s, n)`
  );
  return `n = B[p] < 144 && ${equals(program, key, 1)} ? p + ${key.length + 1} : findValue(s, p, ${keyName});
switch (${tag}(s, n)) {
${choices.join("")}default: ${refusal}}\n`;
}

/** Generates the function that reads a union's tag at a position, and returns its index among the tag values, or -1. */
function tagFunction(source: DecoderSource, name: string, objects: NonNullable<UnionPlan["objects"]>): string {
  const { program } = source;
  const values = objects.members.flatMap((member) => member.values);
  const comparisons = values.slice(0, COMPARED_LITERALS_MAX).map((value, index) =>
    typeof value === "string" ? `if (${equals(program, textBytes(value))}) return ${index};\n` : ""
  );
  const literals = program.constant(
    `indexes ${JSON.stringify(values)}`,
    () => new Map<unknown, number>(values.map((value, index) => [value, index])),
  );
  return `function ${name}(s, p) {
if (p < 0) return -1;
const B = s.bytes;
${comparisons.join("")}const position = s.position;
s.position = p;
const value = readLiteral(s);
s.position = position;
const index = ${literals}.get(value);
return index === undefined ? -1 : index;
}`;
}
