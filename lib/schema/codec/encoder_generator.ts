import { resolve, type ResolvedType, type Type } from "../types/mod.ts";
import { checkBigint, checkBytes, checkText } from "./constraint_code.ts";
import { listFunction, mapFunction, sequenceFunction } from "./encode_collections.ts";
import { objectFunction } from "./encode_object.ts";
import {
  datePiece,
  literal,
  literalBytes,
  numberPiece,
  storeBigint,
  storeText,
  unknownPiece,
} from "./encode_scalars.ts";
import { unionBody, unionPiece } from "./encode_union.ts";
import { NUMBER_BYTES_MAX } from "./number_codec.ts";
import { combine, type Piece } from "./encoder_fragments.ts";
import type { ListShape } from "./wire_layout.ts";
import { EncoderSource } from "./encoder_source.ts";

/** Generates the code of an encoder: it hands each type to the generator of its kind. */
export class EncoderGenerator extends EncoderSource {
  /** The function that encodes a list. */
  entryOfList(list: ListShape): string {
    return this.program.functionFor({}, (name) => listFunction(this, name, list));
  }

  override write(written: Type, value: string, at: string, named = written): Piece {
    const { program } = this;
    const type = resolve(written, program.definitions);
    const expected = (): string => program.expected(named);
    switch (type.kind) {
      case "unknown":
        return unknownPiece(this, value, at);
      case "null":
        return { code: `${this.refuse(`${value} !== null`, expected, value, at)}b[p++] = 192;\n`, bytesMax: 1 };
      case "undefined":
        return { code: `${this.refuse(`${value} !== undefined`, expected, value, at)}b[p++] = 192;\n`, bytesMax: 1 };
      case "boolean":
        return {
          code: `if (${value} === true) b[p++] = 195;
else if (${value} === false) b[p++] = 194;
else ${program.refuse(() => `mismatch(${at}, ${expected()}, ${value})`)}`,
          bytesMax: 1,
        };
      case "number":
      case "integer":
        return numberPiece(this, type, value, expected, at);
      case "bigint":
        return {
          code: this.refuse(`typeof ${value} !== "bigint"`, expected, value, at) +
            checkBigint(program, type, value, at) + storeBigint(type.format, value),
          bytesMax: NUMBER_BYTES_MAX,
        };
      case "string":
        return {
          code: this.refuse(`typeof ${value} !== "string"`, expected, value, at) +
            checkText(program, type, value, at) + storeText(this, value, at),
          bytesMax: undefined,
        };
      case "bytes":
        return {
          code: this.refuse(`!(${value} instanceof Uint8Array)`, expected, value, at) +
            checkBytes(program, type, value, at) + `p = writeBytes(w, p, ${value});\nb = w.bytes;\n`,
          bytesMax: undefined,
        };
      case "date":
        return datePiece(this, value, expected, at);
      case "literal":
        return combine(program, [
          { code: this.refuse(`${value} !== ${literal(type.value)}`, expected, value, at), bytesMax: 0 },
          { fixed: literalBytes(type.value) },
        ]);
      case "bigintLiteral":
        return {
          code: this.refuse(`${value} !== ${BigInt(type.value)}n`, expected, value, at) +
            storeBigint(undefined, value),
          bytesMax: NUMBER_BYTES_MAX,
        };
      case "union":
        return unionPiece(this, written, type, value, at);
      default:
        return this.call(this.functionOf(written, type), value, at);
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
          return objectFunction(this, name, written, type);
        default:
          return this.define(name, unionBody(this, written, "v", "at"));
      }
    });
  }
}
