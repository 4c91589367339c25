/**
 * The data types of a schema document (`schema.ts`), which all other parts share, and the bounds of a document (`limits.ts`).
 *
 * `resolve_type.ts` follows the names of types, and `type_text_for_messages.ts` writes a type on one line for messages.
 * `string_formats.ts` has the kinds of text that `@format` names, and `macro_signature.ts` the one signature of all macros.
 */
export * from "./limits.ts";
export { MACRO_SIGNATURE, type MacroAnswer, type MacroInput } from "./macro_signature.ts";
export * from "./resolve_type.ts";
export * from "./schema.ts";
export { formatOf, FORMATS } from "./string_formats.ts";
export { indexType, propertyName, typeLine, typeText } from "./type_text_for_messages.ts";
export { omitLabels } from "./tuple_labels.ts";
