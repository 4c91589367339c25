import type ts from "typescript";
import { isFromLibrary, nameNode, ownNode, type ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";
import type { MethodSource } from "./method_source.ts";
import { isCallableObject, isInternal } from "./excluded_exports.ts";
import { isHandler } from "./method_options.ts";
import { isSdkHandle } from "./sdk_calls.ts";

/** Returns the public methods of the default-exported class. Reports a problem if the class cannot be instantiated. */
export function membersOfDefaultClass(
  context: ReadContext,
  declaration: ts.ClassLikeDeclaration,
  exporting: ts.Node,
): MethodSource[] {
  const { compiler, checker, problems } = context;
  const name = declaration.name?.text ?? "the default class";
  const place: Place = { path: name, node: declaration.name ?? ownNode(context, declaration) ?? exporting, depth: 0 };
  if (compiler.getCombinedModifierFlags(declaration) & compiler.ModifierFlags.Abstract) {
    problems.add(place, "an abstract class cannot be a service", "export a class that can be instantiated");
  }
  if (declaration.typeParameters !== undefined) {
    problems.add(place, "a generic class cannot be a service", "export a class without type parameters");
  }
  if (needsArguments(context, declaration)) {
    problems.add(
      place,
      "the constructor needs arguments, but Cell calls it without any",
      "give every parameter a default value, or export functions instead",
    );
  }
  const instance = checker.getTypeAtLocation(declaration);
  return checker.getPropertiesOfType(instance).flatMap((member): MethodSource[] => {
    const memberDeclaration = member.valueDeclaration;
    if (memberDeclaration === undefined || !isPublicMember(context, member, memberDeclaration)) return [];
    if (isInternal(context, ownNode(context, memberDeclaration)) && !isHandler(context, memberDeclaration)) return [];
    const type = checker.getTypeOfSymbol(member);
    if (type.getCallSignatures().length === 0 || isSdkHandle(type) || isCallableObject(context, type)) return [];
    return [{
      name: member.name,
      origin: { export: "default", member: member.name },
      type,
      declaration: memberDeclaration,
      place: { path: member.name, node: nameNode(ownNode(context, memberDeclaration) ?? place.node), depth: 0 },
    }];
  });
}

function needsArguments({ compiler, checker }: ReadContext, declaration: ts.ClassLikeDeclaration): boolean {
  const symbol = checker.getTypeAtLocation(declaration).getSymbol();
  if (symbol === undefined) return false;
  const constructors = checker.getTypeOfSymbolAtLocation(symbol, declaration).getConstructSignatures();
  return constructors.length > 0 &&
    !constructors.some((signature) =>
      signature.parameters.every(({ valueDeclaration: parameter }) =>
        parameter !== undefined && compiler.isParameter(parameter) &&
        (checker.isOptionalParameter(parameter) || parameter.dotDotDotToken !== undefined)
      )
    );
}

/**
 * Whether a class member can be a service method. Excludes private, protected, `#` and symbol-named members, accessors,
 * and members of library classes.
 */
function isPublicMember({ compiler }: ReadContext, member: ts.Symbol, declaration: ts.Declaration): boolean {
  const hidden = compiler.ModifierFlags.Private | compiler.ModifierFlags.Protected;
  return (member.flags & compiler.SymbolFlags.Accessor) === 0 &&
    (compiler.getCombinedModifierFlags(declaration) & hidden) === 0 &&
    !compiler.isPrivateIdentifier(nameNode(declaration)) &&
    !String(member.escapedName).startsWith("__@") &&
    !isFromLibrary(member);
}
