import type ts from "typescript";
import { nameNode, type ReadContext } from "../read_context.ts";
import { TYPE_TAG } from "../constraints/typia_tags.ts";

/** Real data properties that begin with two underscores, from GraphQL results and MongoDB documents. */
const DATA_NAMES = new Set(["__typename", "__v", "__t"]);

/** Whether a name is one that libraries give to brands. */
export function isBrandName(name: string): boolean {
  return name.startsWith("__") || name === TYPE_TAG;
}

/** Whether a type only marks another one, such as `{ readonly __brand: "UserId" }`: no value has such a property. */
export function isBrand(context: ReadContext, type: ts.Type): boolean {
  return context.checker.getPropertiesOfType(type).every((property) =>
    isBrandName(property.name) || isBrandSymbol(context, property)
  );
}

/** A property whose key is a symbol that exists for the checker only, as in `declare const brand: unique symbol`. */
export function isBrandSymbol({ compiler, checker }: ReadContext, property: ts.Symbol): boolean {
  if (!String(property.escapedName).startsWith("__@")) return false;
  return (property.declarations ?? []).some((declaration) => {
    const name = nameNode(declaration);
    if (!compiler.isComputedPropertyName(name)) return false;
    const key = checker.getSymbolAtLocation(name.expression)?.valueDeclaration;
    return key !== undefined && compiler.isVariableDeclaration(key) &&
      (compiler.getCombinedModifierFlags(key) & compiler.ModifierFlags.Ambient) !== 0;
  });
}

/**
 * The properties that mark an object and that no value has: those of a part like `{ readonly __brand: "User" }` in an
 * intersection, and a required literal called `__brand` beside the data. An optional one does no harm.
 */
export function brandsOf(context: ReadContext, type: ts.Type): ReadonlySet<string> {
  const { compiler, checker } = context;
  const isRequired = (property: ts.Symbol): boolean => (property.flags & compiler.SymbolFlags.Optional) === 0;
  const brands = new Set<string>();
  for (const part of type.isIntersection() ? type.types : []) {
    const properties = checker.getPropertiesOfType(part);
    if (!isBrand(context, part) || properties.some(({ name }) => DATA_NAMES.has(name))) continue;
    for (const property of properties) if (isRequired(property)) brands.add(property.name);
  }
  for (const property of checker.getPropertiesOfType(type)) {
    if (!/^_+(brand|opaque|nominal|flavou?r)/i.test(property.name) || !isRequired(property)) continue;
    const value = checker.getTypeOfSymbol(property);
    if (value.isLiteral() || (value.flags & compiler.TypeFlags.ESSymbolLike) !== 0) brands.add(property.name);
  }
  return brands;
}
