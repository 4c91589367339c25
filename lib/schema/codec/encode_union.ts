import { type Alternative, type Decision, type ScalarCategory, type UnionPlan, unionPlan } from "../unions/mod.ts";
import { type Type, type TypeOf, unionMembers } from "../types/mod.ts";
import { propertyValue } from "./encode_object.ts";
import { literal, storeBigint, storeNumber, storeText } from "./encode_scalars.ts";
import type { EncoderSource } from "./encoder_source.ts";
import { NUMBER_BYTES_MAX } from "./number_codec.ts";
import { choice, NIL, type Piece, sequence } from "./encoder_fragments.ts";
import { type CodecSourceBuilder, propertySuffix, quote } from "./codec_source_builder.ts";

/**
 * Returns code that validates and writes a union. `T | null` is inlined as a test before T; any other union gets a
 * function.
 */
export function unionPiece(
  source: EncoderSource,
  written: Type,
  type: TypeOf<"union">,
  value: string,
  at: string,
): Piece {
  const { program } = source;
  const members = unionMembers(type, program.definitions);
  const others = members.filter((member) => member.kind !== "null" && member.kind !== "undefined");
  const nil = members.filter((member) => member.kind === "null" || member.kind === "undefined");
  if (others.length === 1 && nil.length > 0) {
    const condition = nil.map((member) => `${value} === ${member.kind}`).join(" || ");
    return choice(program, condition, NIL, source.write(others[0]!, value, at, written));
  }
  return source.call(source.functionOf(written, type), value, at, "d");
}

/** Returns the body of a union's encoder, with one branch for each kind of value that it can distinguish. */
export function unionBody(source: EncoderSource, written: Type, value: string, at: string): Piece {
  const { program } = source;
  const plan = unionPlan(written, program.definitions);
  const cases: [condition: string, piece: Piece][] = [];
  if (program.known !== undefined) {
    cases.push([`${program.constant("known values", () => program.known)}.has(${value})`, NIL]);
  }
  if (plan.admitsNull) cases.push([`${value} === null`, NIL]);
  if (plan.admitsUndefined) cases.push([`${value} === undefined`, NIL]);
  for (const item of plan.booleans) cases.push([`${value} === ${item}`, { fixed: [item ? 0xc3 : 0xc2] }]);
  if (plan.strings.length > 0) {
    cases.push([isOneOf(program, value, plan.strings), { code: storeText(source, value, at), bytesMax: undefined }]);
  }
  const addScalar = (category: ScalarCategory, condition: string): void => {
    if (plan[category] !== undefined) cases.push([condition, scalarPiece(source, plan, category, value, at)]);
  };
  addScalar("string", `typeof ${value} === "string"`);
  if (plan.numbers.length > 0) {
    cases.push([
      isOneOf(program, value, plan.numbers),
      { code: storeNumber({ kind: "number" }, value), bytesMax: NUMBER_BYTES_MAX },
    ]);
  }
  addScalar("number", `typeof ${value} === "number"`);
  if (plan.bigints.length > 0) {
    cases.push([
      isOneOf(program, value, plan.bigints.map(BigInt)),
      { code: storeBigint(undefined, value), bytesMax: NUMBER_BYTES_MAX },
    ]);
  }
  addScalar("bigint", `typeof ${value} === "bigint"`);
  addScalar("bytes", `${value} instanceof Uint8Array`);
  if (plan.date !== undefined) cases.push([`${value} instanceof Date`, source.write(plan.date, value, at)]);
  if (plan.list !== undefined) {
    const test = plan.list.kind === "set" ? `${value} instanceof Set` : `Array.isArray(${value})`;
    cases.push([test, source.write(plan.list, value, at)]);
  }
  if (plan.map !== undefined) {
    const test = plan.map.kind === "map"
      ? `${value} instanceof Map`
      : `typeof ${value} === "object" && ${value} !== null && !isContainer(${value})`;
    cases.push([test, source.write(plan.map, value, at)]);
  }
  if (plan.lists !== undefined) {
    const test = `Array.isArray(${value}) || ${value} instanceof Set`;
    cases.push([test, decidedPiece(source, plan.lists, value, at)]);
  }
  if (plan.maps !== undefined) {
    const test =
      `typeof ${value} === "object" && ${value} !== null && (${value} instanceof Map || !isContainer(${value}))`;
    cases.push([test, decidedPiece(source, plan.maps, value, at)]);
  }
  if (plan.objects !== undefined) {
    const { property, members } = plan.objects;
    const tag = program.local();
    const choices = members.map(({ values, type }) =>
      `${values.map((item) => `case ${literal(item)}:`).join(" ")} {\n${
        sequence(program, [source.write(type, value, at)])
      }break;\n}\n`
    );
    const refusal = program.refuse(() =>
      `mismatch(${at} + ${propertySuffix(property)}, ${
        quote(members.flatMap((member) => member.values).map((item) => JSON.stringify(item)).join(" | "))
      }, ${tag})`
    );
    cases.push([
      `typeof ${value} === "object" && ${value} !== null`,
      {
        code: `const ${tag} = ${propertyValue(property, value)};
switch (${tag}) {
${choices.join("")}default: ${refusal}}\n`,
        bytesMax: undefined,
      },
    ]);
  }
  const branches = cases.map(([condition, piece]) => `if (${condition}) {\n${sequence(program, [piece])}} else `);
  const refusal = program.refuse(() => `mismatch(${at}, ${program.expected(written)}, ${value})`);
  return { code: `${branches.join("")}${refusal}`, bytesMax: undefined };
}

function scalarPiece(
  source: EncoderSource,
  plan: UnionPlan,
  category: ScalarCategory,
  value: string,
  at: string,
): Piece {
  const members = plan.scalars[category];
  if (members === undefined) return source.write(plan[category]!, value, at);
  const encoders = members.map((member) => source.entry(member));
  return {
    code: `p = encodeFirst([${encoders.join(", ")}], ${value}, w, p, d${source.program.path(at)});\nb = w.bytes;\n`,
    bytesMax: undefined,
  };
}

/**
 * Returns code that picks a union member with the decision table and encodes it. If several members remain, the first
 * that accepts the value wins.
 */
function decidedPiece(source: EncoderSource, decision: Decision, value: string, at: string): Piece {
  const { program } = source;
  const decided = program.constant(`decision ${program.local()}`, () => decision);
  const encoders = decision.members.map((member) => wholeFunction(source, decision, member));
  const choice = program.local();
  const given = `${value}, w, p, d + 1${program.path(at)}`;
  const cases = encoders.map((encoder, index) => `case ${index}: p = ${encoder}(${given}); break;\n`);
  return {
    code: `const ${choice} = ${decided}.ofValue(${value});
switch (${choice}) {
${cases.join("")}default: p = encodeFirst(chosen(${choice}, [${encoders.join(", ")}]), ${given});
}
b = w.bytes;\n`,
    bytesMax: undefined,
  };
}

/**
 * Returns the function that encodes a union member. That function refuses an object if it would drop a property that
 * only other members of the union declare.
 */
function wholeFunction(source: EncoderSource, decision: Decision, member: Alternative): string {
  const { program } = source;
  const encoder = source.functionOf(member, member);
  const foreign = decision.foreignTo(member);
  if (foreign === undefined) return encoder;
  return program.functionFor(foreign, (name) => {
    const constant = program.constant(`foreign to ${name}`, () => foreign);
    const refusal = program.refuse(() => `failure(keyed(at, lost), ${constant}.problem)`);
    return `function ${name}(v, w, p, d${program.path("at")}) {
p = ${encoder}(v, w, p, d${program.path("at")});
const lost = ${constant}.findIn(v);
if (lost !== undefined) ${refusal}return p;
}`;
  });
}

/** The maximum number of literals that the encoder compares one by one. With more, a Set lookup is faster. */
const COMPARED_MAX = 8;

function isOneOf(program: CodecSourceBuilder, value: string, values: readonly (string | number | bigint)[]): string {
  if (values.length > COMPARED_MAX) {
    const key = values.map((item) => `${typeof item} ${JSON.stringify(String(item))}`);
    const set = program.constant(`set ${key}`, () => new Set(values));
    return `${set}.has(${value})`;
  }
  const show = (item: string | number | bigint): string =>
    typeof item === "string" ? quote(item) : typeof item === "bigint" ? `${item}n` : `${item}`;
  return values.map((item) => `${value} === ${show(item)}`).join(" || ");
}
