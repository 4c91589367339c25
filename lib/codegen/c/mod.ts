/**
 * Clients in C23: one header, with its implementation behind the macro `PREFIX_IMPLEMENTATION`.
 *
 * **Tables instead of code.** The generator describes each struct by its offsets, and the runtime's one encoder and one
 * decoder follow these tables. So the code that parses untrusted bytes is the same for every schema, and is checked
 * once.
 *
 * **A result lives in one arena**, which `cell_free` frees as a whole. Arguments are only read, and only during the
 * call.
 *
 * **Several clients fit into one program.** Public names begin with the service's name, or with `--package`. The
 * runtime is static, and is compiled once in a file that implements several clients. The types that begin with `cell_`
 * are shared.
 *
 * `embedded/` has the client for microcontrollers, which shares only the names and the syntax with this one.
 */
import { type Language, type Lines, lines, type Model } from "../model/mod.ts";
import { cPrefix, singleHeader, versioned } from "./c_file.ts";
import { type CFunction, clientFunctions, methodFunctions, serviceTables } from "./c_functions.ts";
import { cRuntime, sharedDeclarations } from "./c_runtime.ts";
import { typeDeclarations } from "./c_structs.ts";
import { block, documented, guarded, quoted } from "./c_syntax.ts";
import { CTables } from "./c_descriptor_tables.ts";
import { CTypes } from "./c_types.ts";

export { passingOf, streamNames } from "./c_functions.ts";
export { cModels } from "./c_models.ts";
export { type CTypes, isUnit } from "./c_types.ts";
export { DEFAULT_BOUNDS, type EmbeddedBounds, VALUE_BYTES_MAX } from "./embedded/bounded_types.ts";
export { embeddedBoundsOf, embeddedC } from "./embedded/embedded_client.ts";

/** The generator of C clients. */
export const c: Language = {
  name: "c",
  aliases: ["c23", "h"],
  extension: ".h",
  lineComment: "//",
  hasPackages: true,
  generate(model, { packageName, warn }) {
    return cClient(model, cPrefix(model, packageName), warn).text;
  },
};

/** Generates a C client. Returns its text, and the names of its types and functions. */
export function cClient(
  model: Model,
  prefix: string,
  warn: (message: string) => void,
): { text: string; types: CTypes } {
  const types = new CTypes(model, prefix, warn);
  const tables = new CTables(types);
  const functions = [...clientFunctions(types), ...model.methods.flatMap((method) => methodFunctions(method, types))];
  const service = serviceTables(model, types, tables);
  const descriptions = tables.code();
  const macro = prefix.toUpperCase();
  const text = lines(
    documented({
      ...model.doc,
      lines: [...model.doc.lines, ...model.doc.lines.length > 0 ? [""] : [], ...usage(model, macro)],
    }),
    "",
    guarded("CELL_SHARED_TYPES", sharedDeclarations()),
    "",
    singleHeader(macro, [
      "",
      `typedef struct ${types.clientName} ${types.clientName};`,
      typeDeclarations(model, types),
      functions.map((each) => ["", declarationOf(each)]),
    ], [
      runtimeOnce(),
      descriptions,
      service,
      functions.map(({ signature, body, helper }) => [helper && ["", helper], "", block(signature, body)]),
    ]),
  );
  return { text, types };
}

function usage({ name }: Model, macro: string): string[] {
  return [
    `A client of the service ${name}. Include this file where you call it. In one C file of the program, write`,
    `\`#define ${macro}_IMPLEMENTATION\` before that; link with -pthread.`,
    "",
    "A call returns CELL_OK, or the code of its error. It fills in `result` and `error`; either may be NULL. Give each",
    "pointer that it has filled in to `cell_free`, which frees all that belongs to it. Arguments stay yours.",
    "",
    "A member `x` that may be absent or null counts only if `has_x` is set, or if it is a pointer other than NULL. Where",
    "it may be both, `x_is_null` tells them apart. The call of a stream begins when you ask for its first item.",
  ];
}

function declarationOf({ doc, signature, typedef }: CFunction): Lines {
  return [
    typedef && [typedef, ""],
    documented(doc),
    doc.deprecated !== undefined && `CELL_DEPRECATED(${quoted(doc.deprecated)})`,
    `${signature};`,
  ];
}

/**
 * Returns the runtime inside a guard that checks its version, since a client's tables fit only the runtime generated
 * with them.
 */
function runtimeOnce(): Lines {
  const runtime = cRuntime();
  return versioned("CELL__RUNTIME", runtime, runtime, "generate them again, or implement each in a file of its own");
}
