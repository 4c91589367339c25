import { lines, type MacroTargetLanguage, snakeCase, typeModelOf, unreported } from "../model/mod.ts";
import { sharedDeclarations } from "./c_runtime.ts";
import { typeDeclarations } from "./c_structs.ts";
import { guarded } from "./c_syntax.ts";
import { CTypes } from "./c_types.ts";

/**
 * The C library headers whose names a type could have. With `-I`, a generated file of that name would shadow the
 * header.
 */
const SYSTEM_HEADERS = ("alloca assert complex endian error features float limits link locale math memory paths poll " +
  "regex search signal string strings threads time values wait").split(" ");

/** Generates a header with a type's structs, as in a C client, and the `cell_` types that all such headers share. */
export const cModels: MacroTargetLanguage = {
  lineComment: "//",
  defaultFileName(typeName) {
    const name = snakeCase(typeName);
    return `${name}${SYSTEM_HEADERS.includes(name) ? "_model" : ""}.h`;
  },
  generate(input) {
    const model = typeModelOf(input);
    const types = new CTypes(model, snakeCase(model.name), unreported);
    return lines(
      guarded("CELL_SHARED_TYPES", sharedDeclarations()),
      "",
      guarded(`CELL_MODEL_${types.type(model.root)}`, lines(typeDeclarations(model, types)).trimStart()),
      "",
    );
  },
};
