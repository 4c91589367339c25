/** The model of a schema that every language prints, and the names, comments and lines that the printers share. */
export { modelOf, typeModelOf, typesWithRoot } from "./build_intermediate_model.ts";
export { camelCase, nameWithin, pascalCase, Scope, snakeCase, upperSnakeCase } from "./identifiers.ts";
export {
  type ConstantShape,
  type Declaration,
  type Declarations,
  type Doc,
  type EnumShape,
  isDeclaration,
  isFlat,
  type ListShape,
  type Literal,
  type MapShape,
  type Model,
  type ObjectShape,
  type Operation,
  type Outcome,
  type Parameter,
  type PlaceTest,
  recordOf,
  type RecursiveShape,
  ROWS,
  type ScalarKind,
  type Shape,
  type Slot,
  takesNil,
  type TupleShape,
  type UnionShape,
  type Variant,
} from "./intermediate_model.ts";
export type { Language, LanguageOptions } from "./language.ts";
export { type MacroTargetLanguage, refuse, unreported } from "./macro_target_language.ts";
export { indented, type Lines, lines } from "./source_lines.ts";
export { literalText } from "./union_decision_table.ts";
export { literalName } from "./variant_names.ts";
export { isTextKey } from "./intermediate_model.ts";
