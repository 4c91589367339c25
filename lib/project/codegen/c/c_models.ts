import { snakeCase } from "../identifiers.ts";
import { type MacroTargetLanguage, unreported } from "../macro_target_language.ts";
import { typeModelOf } from "../build_intermediate_model.ts";
import { lines } from "../source_lines.ts";
import { sharedDeclarations } from "./c_runtime.ts";
import { typeDeclarations } from "./c_structs.ts";
import { guarded } from "./c_syntax.ts";
import { CTypes } from "./c_types.ts";

/** Headers of the C library that are named like a type could be. With `-I`, a file of such a name hides the header. */
const SYSTEM_HEADERS = ("alloca assert complex endian error features float limits link locale math memory paths poll " +
  "regex search signal string strings threads time values wait").split(" ");

/** A header with the structs of a C client, and the `cell_` types that all such headers share. */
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
