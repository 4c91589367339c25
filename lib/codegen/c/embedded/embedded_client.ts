/**
 * Clients for microcontrollers: one header in freestanding C99, which calls the gateway over the caller's callbacks.
 * It stays at C99, because the compilers of microcontrollers' vendors lag behind the standard.
 *
 * **Every value has a fixed size**, so there is no heap, and a result stays valid when the buffer is used again. As in
 * the other C client, one encoder and one decoder follow tables; a method adds only its tables to the flash.
 *
 * **The buffer holds one answer's JSON**, so the decoder can try a union's variants in turn. Turned down: decoding
 * while the bytes arrive, which needs a union's tag to come first, and a stack that outlives a time-out.
 */
import { jsonText } from "../../../base/mod.ts";
import { type Language, lines, type Model, modelOf } from "../../model/mod.ts";
import { cPrefix, singleHeader, versioned } from "../c_file.ts";
import { block, documented, guarded } from "../c_syntax.ts";
import { CTypes } from "../c_types.ts";
import { BoundedTypes, type EmbeddedBounds } from "./bounded_types.ts";
import { embeddedFunctions } from "./embedded_functions.ts";
import { embeddedDeclarations, embeddedRuntime } from "./embedded_runtime.ts";

const BOUNDS = /^\/\/ Options: --embedded --max-length (\d{1,5}) --max-items (\d{1,5})$/m;

/** The bounds that an embedded client was generated with. Undefined for any other text. */
export function embeddedBoundsOf(text: string): EmbeddedBounds | undefined {
  const found = BOUNDS.exec(text);
  return found === null ? undefined : { maxLength: Number(found[1]), maxItems: Number(found[2]) };
}

/** Returns the generator of embedded clients. It throws FAILED_PRECONDITION for a type that has no bound. */
export function embeddedC(bounds: EmbeddedBounds): Language {
  return {
    name: "c",
    aliases: [],
    extension: ".h",
    lineComment: "//",
    hasPackages: true,
    generate: ({ schema }, { packageName, warn }) => {
      const model = modelOf(schema, "kept");
      return embeddedClient(model, cPrefix(model, packageName), bounds, warn);
    },
  };
}

function embeddedClient(model: Model, prefix: string, bounds: EmbeddedBounds, warn: (message: string) => void): string {
  const names = new CTypes(model, prefix, warn);
  const types = new BoundedTypes(names, bounds);
  const functions = model.methods.flatMap((method) => {
    if (method.params.every(({ form }) => form !== "stream")) {
      return embeddedFunctions(model.name, method, names, types);
    }
    warn(`${jsonText(method.name)} is left out: an embedded client cannot send a stream`);
    return [];
  });
  const macro = prefix.toUpperCase();
  const shared = embeddedDeclarations();
  const usage = [
    `A client of the service ${model.name} for a microcontroller. Include this file where you call it. In one C file of`,
    `the program, write \`#define ${macro}_IMPLEMENTATION\` before that. See \`cell help guide microcontrollers\`.`,
    "",
    "A call returns CELL_MCU_OK, or the code of its error. `result` may be NULL, and counts only after CELL_MCU_OK.",
    "A member `x` that may be absent counts only if `has_x` is set. NULL leaves out an optional argument.",
  ];
  return lines(
    `// Options: --embedded --max-length ${bounds.maxLength} --max-items ${bounds.maxItems}`,
    "",
    documented({ ...model.doc, lines: [...model.doc.lines, ...model.doc.lines.length > 0 ? [""] : [], ...usage] }),
    "",
    versioned("CELL_MCU__VERSION", shared + embeddedRuntime(), shared, "generate them again"),
    "",
    singleHeader(macro, [
      types.declarations,
      functions.map(({ doc, signature }) => ["", documented(doc), `${signature};`]),
    ], [
      guarded("CELL_MCU__RUNTIME", embeddedRuntime()),
      "",
      types.tables,
      functions.map(({ signature, body }) => ["", block(signature, body)]),
    ]),
  );
}
