import { resolve, type ResolvedType, type Type } from "../types/mod.ts";
import { checkBigint, checkText } from "./constraint_code.ts";
import { listFunction, mapFunction, sequenceFunction } from "./decode_collections.ts";
import { indexedObjectFunction, objectFunction } from "./decode_object.ts";
import { bigintCode, bytesCode, dateCode, literalCode, numberCode, textCode } from "./decode_scalars.ts";
import { unionBody, unionCode } from "./decode_union.ts";
import { UTF8_BYTES_MAX } from "./text_codec.ts";
import type { ListShape } from "./wire_layout.ts";
import { DecoderSource } from "./decoder_source.ts";

/** Generates the code of a decoder: it hands each type to the generator of its kind. */
export class DecoderGenerator extends DecoderSource {
  /** The function that decodes a list. */
  entryOfList(list: ListShape): string {
    return this.program.functionFor({}, (name) => listFunction(this, name, list));
  }

  override read(written: Type, target: string, at: string, expected = this.program.expected(written)): string {
    const { program } = this;
    const type = resolve(written, program.definitions);
    const refuse = (position: string): string =>
      program.refuse(() => `wireMismatch(${at}, ${expected}, s, ${position})`);
    switch (type.kind) {
      case "unknown":
        return `s.position = p;
${target} = readUnknown(s, d + 1);
${program.refuseIf(`${target} === NOTHING`, () => `failure(${at}, s.problem)`)}p = s.position;\n`;
      case "null":
      case "undefined":
        return `if (B[p] === 192) { p++; ${target} = ${type.kind}; }\nelse ${refuse("p")}`;
      case "boolean":
        return `c = B[p];
if (c === 195) ${target} = true;
else if (c === 194) ${target} = false;
else ${refuse("p")}p++;\n`;
      case "number":
      case "integer":
        return numberCode(this, type, target, at, expected);
      case "bigint":
        return bigintCode(this, target, expected, at) + checkBigint(program, type, target, at);
      case "bigintLiteral":
        return bigintCode(this, target, expected, at) +
          program.refuseIf(`${target} !== ${BigInt(type.value)}n`, () => `mismatch(${at}, ${expected}, ${target})`);
      case "string": {
        const bytesMax = type.maxLength === undefined ? Infinity : type.maxLength * UTF8_BYTES_MAX;
        return textCode(this, target, expected, at, bytesMax, type.maxLength) + checkText(program, type, target, at);
      }
      case "bytes":
        return bytesCode(this, type, target, expected, at);
      case "date":
        return dateCode(this, target, expected, at);
      case "literal":
        return literalCode(this, type.value, target, expected, at);
      case "union":
        return unionCode(this, written, type, target, at);
      default:
        return this.call(this.functionOf(written, type), target, at);
    }
  }

  override functionOf(written: Type, type: ResolvedType): string {
    return this.program.functionFor(type, (name) => {
      switch (type.kind) {
        case "array":
        case "set":
          return sequenceFunction(this, name, written, type);
        case "map":
          return mapFunction(this, name, written, type);
        case "tuple": {
          const rest = type.rest === undefined ? {} : { rest: type.rest };
          return listFunction(this, name, { unit: "element", items: type.items, ...rest });
        }
        case "object":
          return type.index === undefined
            ? objectFunction(this, name, written, type)
            : indexedObjectFunction(this, name, written, type, type.index);
        default:
          return this.define(name, `let v;\n${unionBody(this, written, "v", "at")}`, "v");
      }
    });
  }
}
