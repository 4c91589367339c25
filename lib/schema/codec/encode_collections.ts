import { counted } from "../../base/mod.ts";
import { type ResolvedType, type Type, type TypeOf, unionMembers } from "../types/mod.ts";
import { checkItems, uniqueCode } from "./constraint_code.ts";
import type { EncoderSource } from "./encoder_source.ts";
import { HEADER_BYTES_MAX } from "./length_headers.ts";
import { choice, NIL, type Piece, sequence } from "./encoder_fragments.ts";
import type { CodecSourceBuilder } from "./codec_source_builder.ts";
import { type ListShape, requiredCount } from "./wire_layout.ts";

/** The function that encodes an array or a set. */
export function sequenceFunction(
  source: EncoderSource,
  name: string,
  written: Type,
  type: TypeOf<"array" | "set">,
): string {
  const { program } = source;
  const isArray = type.kind === "array";
  const test = isArray ? "!Array.isArray(v)" : "!(v instanceof Set)";
  const before = source.refuse(test, () => program.expected(written), "v", "at") +
    `const n = v.${isArray ? "length" : "size"};\n` + checkItems(program, type, "n");
  const item = sequence(program, [source.write(type.items, "x", `at + "[" + i + "]"`)]);
  const loop = isArray
    ? `for (let i = 0; i < n; i++) {\nlet x = v[i];\n${item}}\n`
    : `let i = 0;\nfor (let x of v) {\n${item}i++;\n}\n`;
  // Skip the uniqueness check for a lazy list, because it would hold all items in memory at once. The receiver checks
  // uniqueness anyway.
  const compared = (): string => `LAZY_LISTS.has(v) ? [] : ${arrivingItems(source, type.items)}`;
  return source.defineNested(name, before, [
    { code: "const start = p;\np = writeArrayHeader(b, p, n);\n", bytesMax: HEADER_BYTES_MAX },
    { code: loop + uniqueCode(program, type, compared), bytesMax: undefined },
  ]);
}

/**
 * Returns an expression for an array's items as the receiver will decode them, without undeclared properties. The
 * uniqueness check compares these.
 */
function arrivingItems(source: EncoderSource, items: Type): string {
  const { program } = source;
  // The code for `compileCheck` does not check uniqueness. It does not encode values that were validated before, so the
  // items cannot be read back for comparison.
  if (program.known !== undefined) return "[]";
  if (unionMembers(items, program.definitions).every(arrivesAsItIs)) return "v";
  return `${program.constant(`reader ${program.local()}`, () => source.readBack(items))}(w, start, p)`;
}

function arrivesAsItIs(type: ResolvedType): boolean {
  if (type.kind === "number") return type.format === undefined;
  const kinds = ["null", "undefined", "boolean", "integer", "bigint", "string", "literal", "bigintLiteral"];
  return kinds.includes(type.kind);
}

/** The function that encodes a map. */
export function mapFunction(source: EncoderSource, name: string, written: Type, type: TypeOf<"map">): string {
  const { program } = source;
  const before = source.refuse("!(v instanceof Map)", () => program.expected(written), "v", "at") +
    "const n = v.size;\n" + checkItems(program, type, "n");
  const entry = sequence(program, [
    source.write(type.key, "x", `at + " key"`),
    source.write(type.value, "y", "keyed(at, x)"),
  ]);
  return source.defineNested(name, before, [
    { code: "p = writeMapHeader(b, p, n);\n", bytesMax: HEADER_BYTES_MAX },
    { code: `for (let [x, y] of v) {\n${entry}}\n`, bytesMax: undefined },
  ]);
}

/** The function that encodes a tuple, or arguments. */
export function listFunction(source: EncoderSource, name: string, list: ListShape): string {
  const { program } = source;
  const count = list.items.length;
  const required = requiredCount(list);
  let before = program.refuseIf("!Array.isArray(v)", () => `mismatch(at, "an array", v)`) + "let n = v.length;\n";
  // Omit undefined optional elements at the end of the list. Those before other elements are encoded as nil.
  if (required < count) before += `if (n <= ${count}) while (n > ${required} && v[n - 1] === undefined) n--;\n`;
  if (list.rest === undefined) {
    before += program.refuseIf(`n > ${count}`, () => tooMany("at", list.unit, count, "n"));
  }
  if (required > 0) {
    const missing = list.items.slice(0, required).map((item) => program.expected(item.type));
    before += program.refuseIf(`n < ${required}`, () => `mismatch(at + "[" + n + "]", [${missing}][n], undefined)`);
  }
  const isFixed = required === count && list.rest === undefined;
  const header: Piece = isFixed && count < 16
    ? { fixed: [0x90 | count] }
    : { code: "p = writeArrayHeader(b, p, n);\n", bytesMax: HEADER_BYTES_MAX };
  const pieces: Piece[] = [header];
  list.items.forEach((item, index) => {
    if (item.stream) {
      pieces.push(
        index < required ? NIL : { code: `if (n > ${index}) {\n${sequence(program, [NIL])}}\n`, bytesMax: undefined },
      );
      return;
    }
    const value = program.local();
    const written = source.write(item.type, value, `at + "[${index}]"`);
    if (index < required) {
      before += `let ${value} = v[${index}];\n`;
      pieces.push(item.optional ? orNil(program, written, value) : written);
    } else {
      const inner = `let ${value} = v[${index}];\n${sequence(program, [orNil(program, written, value)])}`;
      pieces.push({ code: `if (n > ${index}) {\n${inner}}\n`, bytesMax: undefined });
    }
  });
  if (list.rest !== undefined) {
    const item = sequence(program, [source.write(list.rest, "x", `at + "[" + i + "]"`)]);
    pieces.push({ code: `for (let i = ${count}; i < n; i++) {\nlet x = v[i];\n${item}}\n`, bytesMax: undefined });
  }
  return source.defineNested(name, before, pieces);
}

function tooMany(at: string, unit: string, count: number, found: string): string {
  return `failure(${at}, "expected at most ${counted(count, unit)}, found " + ${found})`;
}

/** Returns a piece that writes nil for undefined, and `piece` otherwise. */
function orNil(program: CodecSourceBuilder, piece: Piece, value: string): Piece {
  return choice(program, `${value} === undefined`, NIL, piece);
}
