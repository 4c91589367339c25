import { type Declaration, isDeclaration, type Lines, type Shape } from "../model/mod.ts";
import { underlyingType } from "./go_enums.ts";
import { type GoNames, othersOf } from "./go_names.ts";
import { block, comment } from "./go_syntax.ts";
import { isComparable, literalType } from "./go_type_expressions.ts";

/**
 * `MarshalJSON` for the types of a declaration that hold a map whose keys `encoding/json` refuses. Other types get none: a
 * program's struct that embeds one would inherit the method, and lose its own fields in JSON.
 */
export function jsonMethods(declaration: Declaration, names: GoNames): Lines[] {
  return refusedTypes(declaration, names).map((type) => [
    comment("MarshalJSON also writes the maps whose keys encoding/json refuses."),
    block(`func (v ${type}) MarshalJSON() ([]byte, error)`, "return MarshalAnyJSON(v)"),
  ]);
}

function refusedTypes(declaration: Declaration, names: GoNames): string[] {
  switch (declaration.kind) {
    case "enum":
      return [];
    case "recursive":
      return holdsRefusedMap(declaration.of) ? [names.of(declaration)] : [];
    case "union":
      return declaration.variants.filter(({ shape }) => holdsRefusedMap(shape)).map((variant) => names.of(variant));
    default: {
      const fields = names.fieldsOf(declaration);
      const isRefused = [...fields, othersOf(declaration)].some((part) => part && holdsRefusedMap(part.shape));
      // A field and a method cannot share a name.
      return isRefused && fields.every((slot) => names.of(slot) !== "MarshalJSON") ? [names.of(declaration)] : [];
    }
  }
}

/**
 * Whether a shape contains a map whose keys `encoding/json` rejects. Declared types are skipped, since they have their
 * own method.
 */
function holdsRefusedMap(shape: Shape): boolean {
  if (isDeclaration(shape)) return false;
  if (shape.kind === "list") return holdsRefusedMap(shape.items);
  if (shape.kind === "nullable") return holdsRefusedMap(shape.of);
  return shape.kind === "map" && ((isComparable(shape.key) && isRefusedKey(shape.key)) || holdsRefusedMap(shape.value));
}

/** Whether `encoding/json` rejects this key type. It accepts only strings and integers. */
function isRefusedKey(key: Shape): boolean {
  if (key.kind === "enum") return /float|bool/.test(underlyingType(key) ?? "int");
  if (key.kind === "constant") return /float|bool/.test(literalType(key.value));
  return !/^(?:string|[iu]\d+)$/.test(key.kind);
}
