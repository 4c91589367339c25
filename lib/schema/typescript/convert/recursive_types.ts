import type ts from "typescript";
import type { Type } from "../../types/mod.ts";
import type { ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";
import { instantiationName } from "./generic_type_names.ts";

/**
 * Converts an anonymous type, such as `Partial<Config>` or the result of a conditional type like `DeepPartial<Tree>`. A
 * recursive anonymous type is given a name, because a schema can express recursion only through names.
 */
export function convertNameless(
  context: ReadContext,
  type: ts.Type,
  place: Place,
  convert: (place: Place) => Type,
): Type {
  const { definitions, enclosing } = context;
  if (!canEncloseItself(context, type)) return convert(place);
  const known = definitions.find(type);
  if (known !== undefined) return known;
  if (enclosing.has(type)) {
    return definitions.define(type, nameFor(context, type), () => ({ type: convert({ ...place, depth: 0 }) }), true);
  }
  enclosing.add(type);
  const converted = convert(place);
  enclosing.delete(type);
  return definitions.find(type) ?? converted;
}

/**
 * Whether an anonymous type can be recursive. The checker reuses one type object for equal type arguments, so recursion
 * shows by identity.
 */
function canEncloseItself({ compiler }: ReadContext, type: ts.Type): boolean {
  return type.isIntersection() || ((type.getSymbol()?.flags ?? 0) & compiler.SymbolFlags.TypeLiteral) !== 0;
}

/**
 * Makes up a name for an anonymous type from its alias and first type argument: `PickOfConfig` for `Pick<Config,
 * "name">`. Any other type is named after the alias declaration that contains it.
 */
function nameFor(context: ReadContext, type: ts.Type): string {
  const { compiler } = context;
  const { aliasSymbol, aliasTypeArguments = [] } = type;
  if (aliasSymbol !== undefined) return instantiationName(context, aliasSymbol.name, aliasTypeArguments.slice(0, 1));
  const declaration = type.getSymbol()?.declarations?.[0];
  const alias = compiler.findAncestor(declaration, compiler.isTypeAliasDeclaration);
  return alias?.name.text ?? "Recursive";
}
