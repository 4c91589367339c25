import type ts from "typescript";
import type { Type } from "../../types/mod.ts";
import { isFromLibrary, type ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { isBrandName } from "./branded_types.ts";
import { isContainer } from "./builtin_types.ts";
import type { Written } from "./source_type_nodes.ts";

/**
 * Converts an interface that only names a container, such as `interface JsonArray extends Array<JsonValue> {}`, to that
 * container. Returns undefined for any other type.
 */
export function convertExtended(context: ReadContext, type: ts.ObjectType, place: Place): Type | undefined {
  const { compiler, checker } = context;
  const base = containerBelow(context, type);
  if (base === undefined) return undefined;
  const isAddition = (property: ts.Symbol): boolean => !isFromLibrary(property) && !isBrandName(property.name);
  if (checker.getPropertiesOfType(type).some(isAddition)) return undefined;
  // Get the element type from the instantiated interface, because the `extends` clause of a generic one has only the
  // type parameter.
  const items = checker.isArrayType(base.type)
    ? checker.getIndexTypeOfType(type, compiler.IndexKind.Number)
    : undefined;
  if (items === undefined) return context.convertType(context, base.type, inside(place, ""), base.written);
  const written = (base.written as ts.ExpressionWithTypeArguments).typeArguments?.[0];
  return { kind: "array", items: context.convertType(context, items, inside(place, "[]"), written) };
}

/** Returns the container type, such as an array, that an interface extends directly or through other interfaces. */
function containerBelow(context: ReadContext, type: ts.Type): { type: ts.Type; written: Written } | undefined {
  const { compiler, checker } = context;
  for (const declaration of type.getSymbol()?.declarations ?? []) {
    if (!compiler.isInterfaceDeclaration(declaration)) continue;
    for (const base of declaration.heritageClauses?.flatMap((clause) => [...clause.types]) ?? []) {
      const baseType = checker.getTypeAtLocation(base);
      if (isContainer(context, baseType)) return { type: baseType, written: base };
      const below = containerBelow(context, baseType);
      if (below !== undefined) return below;
    }
  }
  return undefined;
}
