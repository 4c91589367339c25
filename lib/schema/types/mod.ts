/**
 * The data types of a schema document (`schema.ts`), which all other parts share, and the bounds of a document (`limits.ts`).
 *
 * `resolve_type.ts` follows the names of types, and `type_text_for_messages.ts` writes a type on one line for messages.
 * `string_formats.ts` has the kinds of text that `@format` names, and `macro_signature.ts` the one signature of all macros.
 */
export {
  DEFINITIONS_MAX,
  DOC_LENGTH_MAX,
  EXAMPLES_MAX,
  LITERAL_LENGTH_MAX,
  METHOD_NAME,
  METHODS_MAX,
  NAME_LENGTH_MAX,
  PARAMS_MAX,
  PATTERN_LENGTH_MAX,
  PATTERNS_MAX,
  PROPERTIES_MAX,
  TYPE_DEPTH_MAX,
  TYPE_NODES_MAX,
  UNION_MEMBERS_MAX,
  UNION_WORK_MAX,
} from "./limits.ts";
export { MACRO_SIGNATURE, type MacroAnswer, type MacroInput } from "./macro_signature.ts";
export { admits, partsOf, resolve, type ResolvedType, unionMembers, unionSize } from "./resolve_type.ts";
export * from "./schema.ts";
export { formatOf, FORMATS } from "./string_formats.ts";
export { indexType, propertyName, typeLine, typeText } from "./type_text_for_messages.ts";
export { omitLabels } from "./tuple_labels.ts";
