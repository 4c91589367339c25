import type { ResolvedType, Type } from "../types/mod.ts";
import { nilMeaning } from "../unions/mod.ts";
import { NESTING_MAX } from "./cursor.ts";
import type { CodecSourceBuilder } from "./codec_source_builder.ts";

/**
 * The building blocks that the files `decode_*.ts` share to write a decoder. Every composite type becomes a function
 *
 *     (s: Cursor, d: depth, at?: path) => value
 *
 * that reads at `s.position` and advances it. Other types are read inline. Inside a function, `B` is the message's
 * bytes, `E` is their end, and `p` is the current position; `c` and `n` are scratch variables.
 *
 * Single-byte reads have no bounds check. Past the end they see another message's bytes or undefined, but the position
 * is then past the end too, so decoding fails. Lengths and counts, which cost memory or time, are always checked.
 */
export abstract class DecoderSource {
  constructor(readonly program: CodecSourceBuilder) {}

  /** Code that reads, checks and assigns a value of this type to the variable `target`. `expected` names it in messages. */
  abstract read(written: Type, target: string, at: string, expected?: string): string;

  /** Returns the name of the generated function that decodes a composite type. */
  abstract functionOf(written: Type, type: ResolvedType): string;

  /** The function that decodes a value of this type. */
  entry(type: Type): string {
    return this.program.functionFor({}, (name) => this.define(name, `let v;\n${this.read(type, "v", "at")}`, "v"));
  }

  define(name: string, body: string, result: string): string {
    return `function ${name}(s, d${this.program.path("at")}) {
const B = s.bytes, E = s.end;
let p = s.position, c = 0, n = 0;
${body}s.position = p;
return ${result};
}`;
  }

  defineNested(name: string, body: string, result: string): string {
    const tooDeep = this.program.refuseIf(
      `d > ${NESTING_MAX}`,
      () => `failure(at, "expected at most ${NESTING_MAX} levels, found more")`,
    );
    return this.define(name, tooDeep + body, result);
  }

  /**
   * Returns a statement that reports a truncated message. Returns "" for the fast variant of the decoder, which
   * explains no errors.
   */
  notEnded(expected: string, at: string, test = "p >= E"): string {
    return this.program.explains ? this.program.refuseIf(test, () => `ended(${at}, ${expected})`) : "";
  }

  call(name: string, target: string, at: string, depth = "d + 1"): string {
    return `s.position = p;\n${target} = ${name}(s, ${depth}${this.program.path(at)});\np = s.position;\n`;
  }

  /** Returns code that reads an optional value. Nil means absent, unless the type allows null. */
  readOptional(type: Type, target: string, at: string): string {
    const read = this.read(type, target, at);
    if (nilMeaning(type, this.program.definitions) !== "none") return read;
    return `if (B[p] === 192) p++;\nelse {\n${read}}\n`;
  }
}
