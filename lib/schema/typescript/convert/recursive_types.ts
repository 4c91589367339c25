import type ts from "typescript";
import type { Type } from "../../types/mod.ts";
import type { Place, ReadContext } from "../read_context.ts";
import { instantiationName } from "./generic_type_names.ts";

/**
 * Reads a type without a name of its own. `Partial<Config>` is one, and so is what a conditional type such as
 * `DeepPartial<Tree>` comes to. If such a type has itself among its parts it gets a name, because only names can refer
 * to what encloses them.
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

/** The checker makes one type for equal arguments of a computed type, so it can be known again. */
function canEncloseItself({ compiler }: ReadContext, type: ts.Type): boolean {
  return type.isIntersection() || ((type.getSymbol()?.flags ?? 0) & compiler.SymbolFlags.TypeLiteral) !== 0;
}

/**
 * `PickOfConfig` for `Pick<Config, "name">`: what is computed comes first among the arguments. Any other type has the name
 * of the alias in whose text it stands.
 */
function nameFor(context: ReadContext, type: ts.Type): string {
  const { compiler } = context;
  const { aliasSymbol, aliasTypeArguments = [] } = type;
  if (aliasSymbol !== undefined) return instantiationName(context, aliasSymbol.name, aliasTypeArguments.slice(0, 1));
  const declaration = type.getSymbol()?.declarations?.[0];
  const alias = compiler.findAncestor(declaration, compiler.isTypeAliasDeclaration);
  return alias?.name.text ?? "Recursive";
}
