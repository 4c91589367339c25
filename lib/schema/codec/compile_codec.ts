import { GrowableBuffer } from "../../base/mod.ts";
import type { Definitions, Type } from "../types/mod.ts";
import { copyBytes, grow, matches, writeBytes } from "./byte_buffer_operations.ts";
import { addRange, CARRIED, CarriedFields, writeEntries } from "./carried_fields.ts";
import type { Codec } from "./codec.ts";
import { Cursor, ELEMENTS_MAX } from "./cursor.ts";
import {
  apart,
  chosen,
  type Decode,
  decodeFirst,
  decodeFirstScalar,
  type Encode,
  encodeFirst,
} from "./try_union_members.ts";
import {
  duplicateKey,
  failure,
  forbiddenKey,
  keyed,
  mismatch,
  patternFailure,
  Refusal,
  showText,
  showValue,
} from "./codec_failure.ts";
import { arrayCount, bytesLength, mapCount, textLength, writeArrayHeader, writeMapHeader } from "./length_headers.ts";
import { findValue, FORBIDDEN_KEY } from "./property_key_table.ts";
import { readFloat32, readFloat64 } from "./fixed_width_numbers.ts";
import { isNumberLead, readBigint, readNumber, writeInteger, writeNumber } from "./number_codec.ts";
import { CodecSourceBuilder, type KnownValues, REFUSED } from "./codec_source_builder.ts";
import { keysOf, LAZY_LISTS } from "./lazy_keys.ts";
import { skip } from "./skip_value.ts";
import { readKeyText, readText, writeText } from "./text_codec.ts";
import { readTimestamp, writeTimestamp } from "./timestamp_codec.ts";
import { explainUnknown, NOTHING, readLiteral, readUnknown, writeUnknown } from "./unknown_codec.ts";
import { ended, overlong, wireMismatch } from "./decode_errors.ts";
import { isMultiple, repeatedIndex } from "./unique_and_multiple_checks.ts";
import type { ListShape } from "./wire_layout.ts";
import { DecoderGenerator } from "./decoder_generator.ts";
import { EncoderGenerator } from "./encoder_generator.ts";

/** The input from which a codec is compiled: one type, or a list of types. */
export type Shape = { type: Type } | { list: ListShape };

/** The cursor that all decoders share. A decoder runs to completion, and calls nothing that could start another. */
const cursor = new Cursor();

/**
 * A codec that compiles each direction on first use, since a client never decodes arguments. The code that explains
 * errors is compiled at the first error. `decodesLeniently` skips the constraints that do not affect schema
 * fingerprints. It is for results, because a server with the same fingerprint may have different ones. With `carriesFor`,
 * records carry that service's unknown fields.
 */
export class CompiledCodec implements Codec {
  private encoder: Encode | undefined;
  private decoder: Decode | undefined;
  private explainingEncoder: Encode | undefined;
  private explainingDecoder: Decode | undefined;

  constructor(
    private readonly shape: Shape,
    private readonly definitions: Definitions,
    private readonly rootPath: string,
    private readonly decodesLeniently = false,
    private readonly carriesFor?: string,
  ) {}

  encode(value: unknown, writer: GrowableBuffer): void {
    const start = writer.length;
    this.encoder ??= this.makeEncoder(false);
    try {
      writer.length = this.encoder(value, writer, start, 0);
    } catch (error) {
      if (error !== REFUSED) throw error;
      writer.length = this.encodeAgain(value, writer, start);
    }
  }

  /** Encodes a refused value again to explain the error. It may succeed if the value has changed meanwhile. */
  private encodeAgain(value: unknown, writer: GrowableBuffer, start: number): number {
    this.explainingEncoder ??= this.makeEncoder(true);
    try {
      return this.explainingEncoder(value, writer, start, 0, this.rootPath);
    } catch (error) {
      throw error instanceof Refusal ? error.toError() : error;
    }
  }

  decode(bytes: Uint8Array, start: number, end: number): unknown {
    this.decoder ??= this.makeDecoder(false);
    cursor.start(bytes, start, end);
    try {
      const value = this.decoder(cursor, 0);
      if (cursor.position === end) return value;
    } catch (error) {
      if (error !== REFUSED) throw error;
    } finally {
      cursor.stop();
    }
    return this.explain(bytes, start, end);
  }

  /**
   * Decodes a refused message again to explain the error. It reads a copy, which cannot change and has no bytes past
   * the message's end.
   */
  private explain(bytes: Uint8Array, start: number, end: number): never {
    this.explainingDecoder ??= this.makeDecoder(true);
    const own = copyBytes(bytes, start, end);
    cursor.start(own, 0, own.length);
    try {
      this.explainingDecoder(cursor, 0, this.rootPath);
      const left = own.length - cursor.position;
      if (left > 0) throw failure(this.rootPath, `expected the message to end here, found ${left} more bytes`);
      if (left < 0) throw ended(this.rootPath, "the rest of a value");
      throw failure(this.rootPath, "the message changed while it was being read");
    } catch (error) {
      throw error instanceof Refusal ? error.toError() : error;
    } finally {
      cursor.stop();
    }
  }

  private makeEncoder(explains: boolean): Encode {
    return linkEncoder(
      new CodecSourceBuilder(this.definitions, explains, false, undefined, this.carriesFor),
      this.shape,
    );
  }

  private makeDecoder(explains: boolean): Decode {
    const program = new CodecSourceBuilder(
      this.definitions,
      explains,
      this.decodesLeniently,
      undefined,
      this.carriesFor,
    );
    const source = new DecoderGenerator(program);
    const entry = "type" in this.shape ? source.entry(this.shape.type) : source.entryOfList(this.shape.list);
    return program.link(entry, DECODER_RUNTIME) as Decode;
  }
}

function linkEncoder(program: CodecSourceBuilder, shape: Shape): Encode {
  const source = new EncoderGenerator(program, (items) => {
    // Decode leniently, because the encoder has already checked the constraints.
    const codec = new CompiledCodec({ type: { kind: "array", items } }, program.definitions, "items", true);
    return ({ bytes }, start, end) => apart(() => codec.decode(bytes, start, end) as unknown[]);
  });
  const entry = "type" in shape ? source.entry(shape.type) : source.entryOfList(shape.list);
  return program.link(entry, ENCODER_RUNTIME) as Encode;
}

/**
 * Returns a function that tests whether a value matches a type. It skips the `known` union values, which were validated
 * before, and does not check that items are unique.
 */
export function compileCheck(type: Type, definitions: Definitions, known: KnownValues): (value: unknown) => boolean {
  let encoder: Encode | undefined;
  return (value) => {
    encoder ??= linkEncoder(new CodecSourceBuilder(definitions, false, false, known), { type });
    try {
      encoder(value, new GrowableBuffer(), 0, 0);
      return true;
    } catch (error) {
      if (error !== REFUSED) throw error;
      return false;
    }
  };
}

/** Whether a value is a built-in container, which must not pass for an object without required properties. */
function isContainer(value: unknown): boolean {
  return Array.isArray(value) || value instanceof Map || value instanceof Set || value instanceof Date ||
    ArrayBuffer.isView(value) || value instanceof Promise;
}

const ENCODER_RUNTIME = {
  CARRIED,
  LAZY_LISTS,
  REFUSED,
  chosen,
  encodeFirst,
  explainUnknown,
  failure,
  forbiddenKey,
  grow,
  isContainer,
  keysOf,
  isMultiple,
  keyed,
  mismatch,
  patternFailure,
  repeatedIndex,
  showText,
  writeArrayHeader,
  writeBytes,
  writeEntries,
  writeInteger,
  writeMapHeader,
  writeNumber,
  writeText,
  writeTimestamp,
  writeUnknown,
};

const DECODER_RUNTIME = {
  CARRIED,
  CarriedFields,
  ELEMENTS_MAX,
  FORBIDDEN_KEY,
  NOTHING,
  REFUSED,
  addRange,
  arrayCount,
  bytesLength,
  chosen,
  copyBytes,
  decodeFirst,
  decodeFirstScalar,
  duplicateKey,
  ended,
  failure,
  findValue,
  forbiddenKey,
  isMultiple,
  isNumberLead,
  keyed,
  mapCount,
  matches,
  mismatch,
  overlong,
  patternFailure,
  readBigint,
  readFloat32,
  readFloat64,
  readKeyText,
  readLiteral,
  readNumber,
  readText,
  readTimestamp,
  readUnknown,
  repeatedIndex,
  showText,
  showValue,
  skip,
  textLength,
  wireMismatch,
};
