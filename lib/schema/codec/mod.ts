/**
 * Encodes and decodes MessagePack with code that is generated for each type.
 *
 * A general library inspects the type of each part of a value, and a validator then walks the value again. Here each
 * composite type becomes one specialized JavaScript function. It validates and writes in one pass, compares each key
 * with its expected bytes, and builds each object as one literal of one shape. Unexpected input, such as keys in
 * another order, falls back to a slower path with lookups.
 *
 * **One generator, two variants.** Tracking the path within the value would slow down every step. So the fast variant
 * only detects *that* something is wrong. The same generator then makes a variant with paths and messages, which runs
 * over the same value and reports *what* is wrong. Turned down: the usual second implementation for errors, because the
 * two would drift apart; and building the path in `catch` blocks, which needs a variable at every step to record which
 * step failed.
 *
 * **Untrusted schemas** cannot inject code: only their numbers and quoted strings become source text
 * (`codec_source_builder.ts`).
 *
 * **Untrusted messages.**
 * - Every length and count is checked against the remaining bytes before anything is allocated.
 * - Nesting and the number of objects in one message are bounded (`cursor.ts`). Skipping a value uses no recursion
 *   (`skip_value.ts`).
 * - Strings must be UTF-8. Keys must be unique and must not be `__proto__`.
 * - The fast code may read single bytes past the end of a message. Whatever they decode to, the cursor is then past the
 *   end, which is an error.
 *
 * **Messages may change while they are read.** They are decoded in place, possibly in memory that the sender has mapped
 * too.
 * - Every checked value is held in a local variable. Each count, length and lead byte is read once where it matters.
 *   Code that reads a byte again, as the branches of a union do, does not rely on the first check.
 * - So the result is an error or a valid value of the type, though perhaps one that was never sent.
 * - The runtime's UTF-8 functions measure first and convert afterwards. If the bytes change in between, they overrun
 *   their buffer: `utf8Slice` with a concurrent writer crashes within milliseconds. So they get only private copies
 *   (`text_codec.ts`).
 * - No decoded value and no cursor keeps a view of a message. An encoder never reads what it has written.
 *
 * **Measured** (Bun 1.4.5; `bun bench/run.ts codec`). For writing up to 16 characters, loops beat the runtime's string
 * functions. Reading has no such loop, because joining characters creates rope strings. A `DataView` reads a double in
 * 1 ns but takes 50 ns to create, and arithmetic on the bytes takes 3 ns, so only long arrays get a view
 * (`fixed_width_numbers.ts`). Turned down: slicing strings out of one large string of the whole message. It would be
 * fastest of all, but one retained slice would keep the whole message in memory.
 */
import { CellError } from "../../base/mod.ts";
import type { Definitions, Schema, Type } from "../types/mod.ts";
import type { Codec, MethodCodec } from "./codec.ts";
import { CompiledCodec } from "./compile_codec.ts";
import { argumentList } from "./wire_layout.ts";

export type { Codec, MethodCodec } from "./codec.ts";
export { keysOf, LAZY_KEYS, LAZY_LISTS } from "./lazy_keys.ts";
export { compileCheck } from "./compile_codec.ts";

/**
 * Creates the codecs of a method. They are compiled on first use, so callers should reuse them. A caller of another
 * release passes the service's name as `carriesFor`: records then carry the fields that `schema` lacks from results
 * back into arguments (`carried_fields.ts`).
 */
export function compileMethod(schema: Schema, methodName: string, carriesFor?: string): MethodCodec {
  const method = Object.hasOwn(schema.methods, methodName) ? schema.methods[methodName] : undefined;
  if (method === undefined) {
    throw new CellError("NOT_FOUND", `the schema of ${schema.name} has no method ${JSON.stringify(methodName)}`);
  }
  const streamed = method.params.find((param) => param.stream);
  return {
    args: new CompiledCodec(
      { list: argumentList(method) },
      schema.types,
      "args",
      false,
      carriesFor,
    ) as unknown as Codec<unknown[]>,
    result: new CompiledCodec(
      { type: method.result },
      schema.types,
      method.resultStream ? "item" : "result",
      true,
      carriesFor,
    ),
    ...(streamed === undefined
      ? {}
      : { streamParam: new CompiledCodec({ type: streamed.type }, schema.types, "item", false, carriesFor) }),
  };
}

/** Creates the codec of a type. It is compiled on first use, so callers should reuse it. */
export function compileCodec(type: Type, definitions: Definitions, rootPath: string): Codec {
  return new CompiledCodec({ type }, definitions, rootPath);
}

/** The codec of values that no schema describes. */
export function unknownCodec(rootPath: string): Codec {
  return compileCodec({ kind: "unknown" }, {}, rootPath);
}
