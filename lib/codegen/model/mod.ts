/** The model of a schema that every language prints, and the names, comments and lines that the printers share. */
export { modelOf, typeModelOf, typesWithRoot } from "./build_intermediate_model.ts";
export { camelCase, nameWithin, pascalCase, Scope, snakeCase, upperSnakeCase } from "./identifiers.ts";
export * from "./intermediate_model.ts";
export type { Language, LanguageOptions } from "./language.ts";
export { type MacroTargetLanguage, refuse, unreported } from "./macro_target_language.ts";
export { indented, type Lines, lines } from "./source_lines.ts";
export { literalText } from "./union_decision_table.ts";
export { literalName } from "./variant_names.ts";
