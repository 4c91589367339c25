import type ts from "typescript";
import { isContainer, isSentWhole } from "./builtin_types.ts";
import { isFromLibrary, type ReadContext } from "../read_context.ts";

/**
 * Returns the source type of a mapped type if the mapping leaves its values unchanged. `{ [Key in keyof T]?: ... }` of
 * a string is a string. But the checker maps `string & { readonly __brand: "Id" }` to an object with the methods of
 * strings, and Date to an object with the methods of dates. Utilities such as DeepPartial often hit such types, and
 * intend the original values. The compiler stores the source type in a private field once the properties are resolved.
 */
export function mappedValue(context: ReadContext, type: ts.ObjectType): ts.Type | undefined {
  const { compiler, checker, marks } = context;
  const { TypeFlags } = compiler;
  if ((type.objectFlags & compiler.ObjectFlags.Mapped) === 0) return undefined;
  const { length } = checker.getPropertiesOfType(type);
  const { modifiersType: source } = type as { modifiersType?: ts.Type };
  if (source === undefined) return undefined;
  const primitives = TypeFlags.StringLike | TypeFlags.NumberLike | TypeFlags.BigIntLike | TypeFlags.BooleanLike;
  if (source.isIntersection()) {
    const isKept = (part: ts.Type): boolean =>
      (part.flags & primitives) !== 0 || (marks !== undefined && isContainer(context, part));
    return source.types.some(isKept) ? source : undefined;
  }
  const symbol = source.getSymbol();
  const isBuiltin = symbol !== undefined && isFromLibrary(symbol) && isSentWhole(symbol.name);
  if (!isBuiltin && (source.flags & primitives) === 0) return undefined;
  // Use the source type only if the mapping kept all its properties. `Omit<string, "auto">` is still a string, but
  // `Pick<Set<string>, "size">` is an object with a number.
  const isWhole = checker.getPropertiesOfType(source).length === length;
  return isWhole && checker.isTypeAssignableTo(source, type) ? source : undefined;
}
