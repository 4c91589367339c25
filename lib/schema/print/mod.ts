/**
 * Prints schemas as TypeScript, for people and for the type checker.
 *
 * A schema may come from another process, and the printed text goes into files that a checker and an editor read. So no
 * name or text can inject code: type names become identifiers, other names and literals are quoted, and descriptions
 * cannot close their comment.
 *
 * The schema reader can read the printed text back. Constraints are printed as the JSDoc tags that it understands, so a
 * type keeps its constraints when a service reuses it from another service's declarations.
 */
export { declareModule, declaringModules, numberFormats } from "./declare_module.ts";
export { describeMethod, describeSchema, methodDocumentation } from "./describe_schema.ts";
export { comment, documentation } from "./doc_comments.ts";
export { RESERVED_WORDS, USED_TYPES } from "./identifiers.ts";
export { TypePrinter } from "./type_printer.ts";
