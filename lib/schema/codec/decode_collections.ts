import { counted } from "../../base/mod.ts";
import { type ItemBounds, resolve, type Type, type TypeOf, unionMembers } from "../types/mod.ts";
import { checkItems, uniqueCode } from "./constraint_code.ts";
import { numberCode } from "./decode_scalars.ts";
import type { DecoderSource } from "./decoder_source.ts";
import { type CodecSourceBuilder, quote } from "./codec_source_builder.ts";
import { type ListShape, requiredCount } from "./wire_layout.ts";

/**
 * The maximum length of an array that the decoder preallocates. Longer arrays grow as elements are read, so a false
 * count wastes no memory.
 */
const PREALLOCATED_MAX = 1024;

/** The array length from which it pays to create a DataView for reading numbers. */
const VIEWED_NUMBERS_MIN = 64;

/**
 * Returns code that reads a count into `n` with `reader`, and refuses a count that cannot fit in the remaining bytes.
 */
export function countCode(
  source: DecoderSource,
  reader: "arrayCount" | "mapCount",
  elementBytesMin: number,
  expected: string,
): string {
  const { program } = source;
  const lead = reader === "arrayCount" ? 0x90 : 0x80;
  const what = reader === "arrayCount" ? "an array" : "a map";
  return `${source.notEnded(expected, "at")}c = B[p++];
if (c >= ${lead} && c < ${lead + 16}) n = c & 15;
else {
s.position = p;
n = ${reader}(s, c);
${program.refuseIf("n < 0", () => `wireMismatch(at, ${expected}, s, p - 1)`)}p = s.position;
}
${
    program.refuseIf(
      `n${elementBytesMin === 1 ? "" : ` * ${elementBytesMin}`} > E - p`,
      () => `overlong(at, "${what}", n, s, p)`,
    )
  }`;
}

/** Returns code that charges `n` elements to the message's budget. */
export function chargeCode(source: DecoderSource): string {
  return source.program.refuseIf(
    "(s.elementsLeft -= n) < 0",
    () => `failure(at, "expected at most " + ELEMENTS_MAX + " elements in one message, found more")`,
  );
}

/** The function that decodes an array or a set. */
export function sequenceFunction(
  source: DecoderSource,
  name: string,
  written: Type,
  type: TypeOf<"array" | "set">,
): string {
  const { program } = source;
  const isArray = type.kind === "array";
  const header = countCode(source, "arrayCount", 1, program.expected(written)) +
    checkItems(program, isArray ? type : withoutMinimum(type), "n") +
    (isArray && isPlain(type.items, program) ? "" : chargeCode(source));
  const [view, item] = readItem(source, type.items, `at + "[" + i + "]"`);
  const result = isArray ? `n <= ${PREALLOCATED_MAX} ? new Array(n) : []` : "new Set()";
  const add = isArray ? "r[i] = x;" : "r.add(x);";
  const after = isArray ? uniqueCode(program, type, () => "r") : checkItems(program, type, "r.size");
  return source.defineNested(
    name,
    `${header}${view}const r = ${result};
for (let i = 0, k = n, x; i < k; i++) {
${item}${add}
}
${after}`,
    "r",
  );
}

/** Returns the set-up code of a loop over `n` items, and the code that reads one item into `x`. */
function readItem(source: DecoderSource, written: Type, at: string): [before: string, item: string] {
  const { program } = source;
  const type = resolve(written, program.definitions);
  if (type.kind !== "number") return ["", source.read(written, "x", at)];
  const before = `const w = n >= ${VIEWED_NUMBERS_MIN} ? s.makeView() : undefined;\n`;
  return [before, numberCode(source, type, "x", at, program.expected(written), "w")];
}

/** The function that decodes a map. */
export function mapFunction(source: DecoderSource, name: string, written: Type, type: TypeOf<"map">): string {
  const { program } = source;
  const header = countCode(source, "mapCount", 2, program.expected(written)) +
    checkItems(program, type, "n") + chargeCode(source);
  const duplicate = program.refuseIf("r.size === i", () => "duplicateKey(at, x)");
  return source.defineNested(
    name,
    `${header}const r = new Map();
for (let i = 0, k = n, x, y; i < k; i++) {
${source.read(type.key, "x", `at + " key"`)}${source.read(type.value, "y", "keyed(at, x)")}r.set(x, y);
${duplicate}}
`,
    "r",
  );
}

/** The function that decodes a tuple, or arguments. */
export function listFunction(source: DecoderSource, name: string, list: ListShape): string {
  const { program } = source;
  const count = list.items.length;
  const required = requiredCount(list);
  const values = list.items.map(() => program.local());
  const kind = list.unit === "argument" ? "an array of arguments" : "a tuple";
  let code = countCode(source, "arrayCount", 1, quote(kind));
  if (list.rest === undefined) {
    code += program.refuseIf(
      `n > ${count}`,
      () => `failure(at, "expected at most ${counted(count, list.unit)}, found " + n)`,
    );
  } else if (!isPlain(list.rest, program)) code += chargeCode(source);
  if (required > 0) {
    const missing = list.items.slice(0, required).map((item) => program.expected(item.type));
    code += program.refuseIf(`n < ${required}`, () => `mismatch(at + "[" + n + "]", [${missing}][n], undefined)`);
  }
  code += "const k = n;\n";
  if (values.length > 0) code += `let ${values.join(", ")};\n`;
  list.items.forEach((item, index) => {
    const target = values[index]!;
    const at = `at + "[${index}]"`;
    if (index < required && !item.stream) {
      code += item.optional ? source.readOptional(item.type, target, at) : source.read(item.type, target, at);
    } else {
      const type: Type = item.stream ? { kind: "undefined" } : item.type;
      const read = source.readOptional(type, target, at);
      code += index < required ? read : `if (k > ${index}) {\n${read}}\n`;
    }
  });
  code += `const r = [${values.slice(0, required).join(", ")}];\n`;
  for (let index = required; index < count; index++) code += `if (k > ${index}) r.push(${values[index]});\n`;
  if (list.rest !== undefined) {
    code += `for (let i = ${count}, x; i < k; i++) {\n${
      source.read(list.rest, "x", `at + "[" + i + "]"`)
    }r.push(x);\n}\n`;
  }
  return source.defineNested(name, code, "r");
}

/** Whether values of this type are stored inline in an array, and not on the heap. */
function isPlain(type: Type, program: CodecSourceBuilder): boolean {
  const kinds = ["null", "undefined", "boolean", "number", "integer", "literal"];
  return unionMembers(type, program.definitions).every(({ kind }) => kinds.includes(kind));
}

function withoutMinimum(
  { maxItems, checks }: ItemBounds & { checks?: ItemBounds },
): ItemBounds & { checks?: ItemBounds } {
  return {
    ...(maxItems === undefined ? {} : { maxItems }),
    ...(checks?.maxItems === undefined ? {} : { checks: { maxItems: checks.maxItems } }),
  };
}
