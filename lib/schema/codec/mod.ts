/**
 * Values to MessagePack and back, with code that is made for each type.
 *
 * A general library asks of each part of a value what it is, and a validator then walks the value again. Here each type
 * with parts becomes one JavaScript function that knows what has to come. It checks and writes in one pass, compares
 * each key with the bytes that it must have, and makes each object as one literal of one shape. Anything unexpected,
 * such as keys in another order, leaves that path and is looked up.
 *
 * **Two codes from one source.** Keeping track of the place in the value would make every step slower. So the everyday
 * code only finds out *that* something is wrong. Then the same generator makes the code again, with paths and messages,
 * and that code runs over the same value and says *what* is wrong. Turned down: a second implementation for errors, the
 * usual way, because the two would drift apart; and keeping the path in `catch` blocks, which needs a variable at every
 * step to say which step failed.
 *
 * **Schemas from outside** cannot inject code: only numbers and quoted strings of them become source text
 * (`codec_source_builder.ts`).
 *
 * **Messages from outside.**
 * - Every length and count is compared with the rest of the message before it costs anything.
 * - Nesting and the number of objects in one message are bounded (`cursor.ts`). Skipped values take no stack
 *   (`skip_value.ts`).
 * - Strings must be UTF-8. Keys must differ and must not be `__proto__`.
 * - Past the end of a message the fast code may read single bytes that belong to something else. Whatever they decode
 *   to, the cursor then stands past the end, which is an error.
 *
 * **Messages may change while they are read.** They are decoded in place, maybe in memory that the sender has mapped
 * too.
 * - Every checked value is a local variable. Each count, length and lead byte is read once where it matters. Where code
 *   looks at a byte again, as the branches of a union do, it does not rely on the first check.
 * - So the result is an error or a value of the type, though perhaps one that was never sent.
 * - The runtime's functions for UTF-8 measure first and convert afterwards. Bytes that change in between make them
 *   write past their buffer: a `utf8Slice` beside a writer crashes within milliseconds. They get private copies only
 *   (`text_codec.ts`).
 * - No decoded value and no cursor keeps a view of a message. An encoder never reads what it has written.
 *
 * **Measured** (Bun 1.4.5; `bun bench/run.ts codec`). For writing up to 16 characters, loops beat the runtime's string
 * functions. Reading has no such loop, because joining characters leaves ropes behind. A `DataView` reads a double in 1
 * ns but takes 50 to make, and arithmetic on its bytes takes 3, so only long arrays get a view (`fixed_width_numbers.ts`). Turned
 * down: slicing strings out of one large string of the whole message. It would be fastest of all, but one kept name
 * would keep the whole message in memory.
 */
import { CellError } from "../../base/mod.ts";
import type { Definitions, Schema, Type } from "../types/mod.ts";
import type { Codec, MethodCodec } from "./codec.ts";
import { CompiledCodec } from "./compile_codec.ts";
import { argumentList } from "./wire_layout.ts";

export type { Codec, MethodCodec } from "./codec.ts";
export { keysOf, LAZY_KEYS, LAZY_LISTS } from "./lazy_keys.ts";
export { compileCheck } from "./compile_codec.ts";

/** The codecs of a method. Their code is made at their first use; keep them. */
export function compileMethod(schema: Schema, methodName: string): MethodCodec {
  const method = Object.hasOwn(schema.methods, methodName) ? schema.methods[methodName] : undefined;
  if (method === undefined) {
    throw new CellError("NOT_FOUND", `the schema of ${schema.name} has no method ${JSON.stringify(methodName)}`);
  }
  const streamed = method.params.find((param) => param.stream);
  return {
    args: new CompiledCodec({ list: argumentList(method) }, schema.types, "args") as unknown as Codec<unknown[]>,
    result: new CompiledCodec({ type: method.result }, schema.types, method.resultStream ? "item" : "result", true),
    ...(streamed === undefined ? {} : { streamParam: compileCodec(streamed.type, schema.types, "item") }),
  };
}

/** The codec of a type. Its code is made at its first use; keep it. */
export function compileCodec(type: Type, definitions: Definitions, rootPath: string): Codec {
  return new CompiledCodec({ type }, definitions, rootPath);
}

/** The codec of values that no schema describes. */
export function unknownCodec(rootPath: string): Codec {
  return compileCodec({ kind: "unknown" }, {}, rootPath);
}
