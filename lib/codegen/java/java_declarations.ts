import type { Declaration, LanguageOptions } from "../model/mod.ts";
import { enumType } from "./java_enums.ts";
import type { JavaNames } from "./java_names.ts";
import { recordType, wrapperType } from "./java_records.ts";
import { type JavaType, spell } from "./java_type_expressions.ts";
import { unionTypes } from "./java_unions.ts";

/** Generates the Java types of a declaration. Calls `warn` if a type is too large for Java. */
export function typesOf(shape: Declaration, names: JavaNames, warn: LanguageOptions["warn"]): JavaType[] {
  switch (shape.kind) {
    case "object":
    case "tuple":
      return [recordType(shape, names, warn)];
    case "enum":
      return [enumType(shape, names, warn)];
    case "union":
      return unionTypes(shape, names);
    case "recursive":
      return [wrapperType(names.of(shape), shape.doc, spell(shape.of, names), names.unionsOf(shape))];
  }
}
