import type { Property, TextChecks, Type } from "../types/mod.ts";
import { checkFurtherText, propertyCountCode } from "./constraint_code.ts";
import { storeText } from "./encode_scalars.ts";
import type { EncoderSource } from "./encoder_source.ts";
import { HEADER_BYTES_MAX } from "./length_headers.ts";
import { KeyTable } from "./property_key_table.ts";
import { combine, type Piece, sequence } from "./encoder_fragments.ts";
import { type CodecSourceBuilder, propertyPath, quote } from "./codec_source_builder.ts";
import { mapHeaderBytes, type ObjectType, textBytes, wireOrder } from "./wire_layout.ts";

/** The function that encodes an object. */
export function objectFunction(source: EncoderSource, name: string, written: Type, type: ObjectType): string {
  const { program } = source;
  const names = wireOrder(type, program.definitions);
  let before = source.refuse(`typeof v !== "object" || v === null`, () => program.expected(written), "v", "at");
  const hasRequired = names.some((property) => !type.properties[property]!.optional);
  // Otherwise an array, a Map, a Date or a Promise would pass for an object whose properties are all absent.
  if (!hasRequired) before += source.refuse("isContainer(v)", () => program.expected(written), "v", "at");
  const values = names.map((property) => {
    const value = program.local();
    before += `let ${value} = ${propertyValue(property)};\n`;
    return value;
  });
  const optional = values.filter((_, index) => type.properties[names[index]!]!.optional);
  const count = present(names.length, optional);
  const carriesFor = type.index === undefined ? program.carriesFor : undefined;
  let header: Piece;
  if (type.index !== undefined) {
    before += `const keys = keysOf(v);\nlet n = ${count};\n`;
    before += `for (const key of keys) if (v[key] !== undefined${isUndeclared(program, names)}) n++;\n`;
    header = { code: "p = writeMapHeader(b, p, n);\n", bytesMax: HEADER_BYTES_MAX };
  } else if (carriesFor !== undefined) {
    const declared = program.constant(`keys ${JSON.stringify(names)}`, () => new KeyTable(names));
    before += `const u = v[CARRIED]?.entriesFor?.(${quote(carriesFor)}, ${declared});\n`;
    const code = `p = writeMapHeader(b, p, ${count} + (u === undefined ? 0 : u.length));\n`;
    header = { code, bytesMax: HEADER_BYTES_MAX };
  } else if (optional.length === 0) header = { fixed: mapHeaderBytes(names.length) };
  else if (names.length < 16) {
    header = { code: `b[p++] = 128 + ${count};\n`, bytesMax: 1 };
  } else {
    header = { code: `p = writeMapHeader(b, p, ${count});\n`, bytesMax: HEADER_BYTES_MAX };
  }
  before += propertyCountCode(program, type, type.index === undefined ? count : "n");
  const pieces = names.flatMap((property, index) =>
    propertyPieces(source, property, type.properties[property]!, values[index]!)
  );
  if (type.index !== undefined) {
    pieces.push(indexEntries(source, names, type.index, program.checks(type)?.propertyNames));
  }
  if (carriesFor !== undefined) {
    pieces.push({ code: "if (u !== undefined) p = writeEntries(w, p, u);\n", bytesMax: undefined });
  }
  return source.defineNested(name, before, [header, ...pieces]);
}

function propertyPieces(source: EncoderSource, name: string, property: Property, value: string): Piece[] {
  const { program } = source;
  const entry: Piece[] = [{ fixed: textBytes(name) }, source.write(property.type, value, propertyPath(name))];
  if (!property.optional) return entry;
  const combined = combine(program, entry);
  if (combined.fixed !== undefined) return [combined];
  const code = `if (${value} !== undefined) {\n${combined.code}}\n`;
  return [combined.bytesMax === undefined ? { code, bytesMax: undefined } : { code, bytesMax: combined.bytesMax }];
}

function indexEntries(source: EncoderSource, names: readonly string[], type: Type, nameChecks: TextChecks = {}): Piece {
  const { program } = source;
  const at = "keyed(at, key)";
  const entry = sequence(program, [source.write(type, "x", at)]);
  return {
    code: `for (const key of keys) {
let x = v[key];
if (x !== undefined${isUndeclared(program, names)}) {
${program.refuseIf('key === "__proto__"', () => "forbiddenKey(at)")}${
      checkFurtherText(program, nameChecks, "key", 'at + " key"')
    }${storeText(source, "key", at)}${entry}}\n}\n`,
    bytesMax: undefined,
  };
}

/** A condition, to be appended to others, that `key` is none of the declared names. */
function isUndeclared(program: CodecSourceBuilder, names: readonly string[]): string {
  if (names.length === 0) return "";
  return ` && !${program.constant(`names ${JSON.stringify(names)}`, () => new Set(names))}.has(key)`;
}

/** Returns an expression that counts an object's entries, without the optional ones that are undefined. */
function present(count: number, optional: readonly string[]): string {
  return [`${count - optional.length}`, ...optional.map((value) => `(${value} === undefined ? 0 : 1)`)].join(" + ");
}

/**
 * Returns an expression that reads a property, and treats members inherited from `Object.prototype`, such as
 * `toString`, as absent.
 */
export function propertyValue(name: string, object = "v"): string {
  const access = `${object}[${quote(name)}]`;
  if (!(name in Object.prototype)) return access;
  return `${access} === Object.prototype[${quote(name)}] ? undefined : ${access}`;
}
