import type ts from "typescript";
import { hintFor, isContainer } from "./builtin_types.ts";
import { isFromLibrary, nameNode, ownNode, type ReadContext } from "../read_context.ts";

/** Why something cannot be sent, and what to write instead. */
export interface Refusal {
  message: string;
  hint: string;
}

/**
 * Returns why a class cannot be sent, if so. An instance arrives as a plain object of its public properties, so it may
 * have no private state and no ancestor that is more than data. This also applies to the bases of an interface.
 */
export function refusalOfClass(context: ReadContext, type: ts.Type): Refusal | undefined {
  const inherited = inheritedRefusal(context, type);
  if (inherited !== undefined) return inherited;
  const state = privateState(context, type);
  if (state === undefined) return undefined;
  return {
    message: `${context.checker.typeToString(type)} has private state (${state}), which would be lost`,
    hint: "send an interface with the public data",
  };
}

/** Whether a property is a method or accessor of a class, and so is not part of an instance's data. */
export function isBehaviourOfClass({ compiler }: ReadContext, property: ts.Symbol): boolean {
  if ((property.flags & (compiler.SymbolFlags.Method | compiler.SymbolFlags.Accessor)) === 0) return false;
  return (property.declarations ?? []).some((declaration) => compiler.isClassLike(declaration.parent));
}

/**
 * Whether a class from an npm package has `toJSON(): string`, as decimals and ids do. The user's own classes should be
 * sent as structured data instead.
 */
export function isWrittenAsText(context: ReadContext, type: ts.Type): boolean {
  const { compiler, checker } = context;
  const method = checker.getPropertyOfType(type, "toJSON");
  const declaration = method?.valueDeclaration;
  if (method === undefined || declaration === undefined || ownNode(context, declaration) !== undefined) return false;
  const results = checker.getTypeOfSymbol(method).getCallSignatures().map((signature) => signature.getReturnType());
  return results.length > 0 && results.every(({ flags }) => (flags & compiler.TypeFlags.String) !== 0);
}

/** Whether a property is public, and computed when it is read. */
export function isGetter(context: ReadContext, property: ts.Symbol): boolean {
  return (property.flags & context.compiler.SymbolFlags.GetAccessor) !== 0 &&
    privateName(context, property) === undefined;
}

/** Whether a getter gives plain values. One that gives objects may make new ones without end: `get inverse(): Matrix`. */
export function isPlainGetter(context: ReadContext, property: ts.Symbol): boolean {
  const { compiler: { TypeFlags }, checker } = context;
  const plain = TypeFlags.StringLike | TypeFlags.NumberLike | TypeFlags.BigIntLike | TypeFlags.BooleanLike |
    TypeFlags.Null | TypeFlags.Undefined;
  const isPlain = (type: ts.Type, isItem: boolean): boolean => {
    if (type.isUnion()) return type.types.every((member) => isPlain(member, isItem));
    if (type.isIntersection()) return type.types.some((member) => isPlain(member, isItem));
    if (checker.isArrayType(type)) {
      return !isItem && isPlain(checker.getTypeArguments(type as ts.TypeReference)[0]!, true);
    }
    return (type.flags & plain) !== 0 || (type.getSymbol()?.name === "Date" && isFromLibrary(type.symbol));
  };
  return !String(property.escapedName).startsWith("__@") && isPlain(checker.getTypeOfSymbol(property), false);
}

/** The name of a private, protected or `#` property, if a type has one. */
function privateState(context: ReadContext, type: ts.Type): string | undefined {
  const { compiler, checker } = context;
  for (const property of checker.getPropertiesOfType(type)) {
    if (property.flags & (compiler.SymbolFlags.Method | compiler.SymbolFlags.Accessor)) continue;
    const name = privateName(context, property);
    if (name !== undefined) return name;
  }
  return undefined;
}

/** How a private, protected or `#` property is written; undefined for public ones. */
export function privateName({ compiler }: ReadContext, property: ts.Symbol): string | undefined {
  const hidden = compiler.ModifierFlags.Private | compiler.ModifierFlags.Protected;
  for (const declaration of property.declarations ?? []) {
    const name = nameNode(declaration);
    if (compiler.isPrivateIdentifier(name)) return name.text;
    if (compiler.getCombinedModifierFlags(declaration) & hidden) return property.name;
  }
  return undefined;
}

/** Returns a refusal if a base of a class or interface cannot be sent or is unknown. */
function inheritedRefusal(context: ReadContext, type: ts.Type): Refusal | undefined {
  const { compiler, checker } = context;
  for (const declaration of type.getSymbol()?.declarations ?? []) {
    if (!compiler.isClassLike(declaration) && !compiler.isInterfaceDeclaration(declaration)) continue;
    for (const clause of declaration.heritageClauses ?? []) {
      if (clause.token === compiler.SyntaxKind.ImplementsKeyword) continue;
      for (const base of clause.types) {
        const baseType = checker.getTypeAtLocation(base);
        if (baseType.flags & compiler.TypeFlags.Any) {
          context.problems.hasUnknownType = true;
          return {
            message: `the type of ${base.getText()}, which it extends, is not known`,
            hint: "declare or import it",
          };
        }
        if (!isContainer(context, baseType)) continue;
        const name = checker.typeToString(baseType);
        return { message: `what extends ${name} cannot cross the wire`, hint: hintFor(baseType.symbol.name) };
      }
    }
  }
  return undefined;
}
