import type { GrowableBuffer } from "../../base/mod.ts";
import type { ResolvedType, Type } from "../types/mod.ts";
import { NESTING_MAX } from "./cursor.ts";
import { type Piece, sequence } from "./encoder_fragments.ts";
import type { CodecSourceBuilder } from "./codec_source_builder.ts";

/** Reads the array that a writer holds from `start` to `end`. */
export type ReadItems = (writer: GrowableBuffer, start: number, end: number) => readonly unknown[];

/**
 * The building blocks that the files `encode_*.ts` share to write an encoder. Every type with parts becomes a function
 *
 *     (v: value, w: Writer, p: position, d: depth, at?: path) => position after the value
 *
 * with `b` as the writer's buffer; all others are written in place.
 */
export abstract class EncoderSource {
  /**
   * @param readBack Returns a function that decodes an array that was just encoded, giving its items as the receiver
   * will see them.
   */
  constructor(readonly program: CodecSourceBuilder, readonly readBack: (items: Type) => ReadItems) {}

  /** Code that checks and writes what the variable `value` holds. `named` is what messages call the type. */
  abstract write(written: Type, value: string, at: string, named?: Type): Piece;

  /** Returns the name of the generated function that encodes a composite type. */
  abstract functionOf(written: Type, type: ResolvedType): string;

  /** The function that encodes a value of this type. */
  entry(type: Type): string {
    return this.program.functionFor({}, (name) => this.define(name, this.write(type, "v", "at")));
  }

  define(name: string, body: Piece): string {
    return `function ${name}(v, w, p, d${this.program.path("at")}) {
let b = w.bytes;
${sequence(this.program, [body])}return p;
}`;
  }

  defineNested(name: string, before: string, pieces: readonly Piece[]): string {
    const { program } = this;
    return `function ${name}(v, w, p, d${program.path("at")}) {
${
      program.refuseIf(
        `d > ${NESTING_MAX}`,
        () => `failure(at, "expected at most ${NESTING_MAX} levels, found more; is there a cycle?")`,
      )
    }let b = w.bytes;
${before}${sequence(program, pieces)}return p;
}`;
  }

  refuse(condition: string, expected: () => string, value: string, at: string): string {
    return this.program.refuseIf(condition, () => `mismatch(${at}, ${expected()}, ${value})`);
  }

  /** Returns a call of a generated function. Unions override `depth`, because they add no nesting level. */
  call(name: string, value: string, at: string, depth = "d + 1"): Piece {
    return {
      code: `p = ${name}(${value}, w, p, ${depth}${this.program.path(at)});\nb = w.bytes;\n`,
      bytesMax: undefined,
    };
  }
}
