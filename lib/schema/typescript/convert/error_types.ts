import type ts from "typescript";
import { privateName } from "./data_classes.ts";
import { isFromLibrary, ownNode, type ReadContext } from "../read_context.ts";

/*
 * An error type is rejected in the user's own types: a method should throw the error, or send its message. But the
 * result types of packages contain errors, as in `{ data: null; error: AuthError }`, and the user cannot change them.
 * Such an error is sent as plain data: its name, its message, and the properties that its class adds, such as a code
 * and a status.
 */

/** Whether a type is one of the library's errors, or extends one. */
export function isError(context: ReadContext, type: ts.Type): boolean {
  const symbol = type.getSymbol();
  if (symbol !== undefined && isFromLibrary(symbol)) return /Error$/.test(symbol.name);
  const { target = type } = type as Partial<ts.TypeReference>;
  return target.isClassOrInterface() &&
    context.checker.getBaseTypes(target).some((base) => isError(context, base));
}

/** Whether a type is an error that a package declares, or one of the library. */
export function isErrorOfPackage(context: ReadContext, type: ts.Type): boolean {
  return isError(context, type) && !type.symbol.declarations?.some((declaration) => ownNode(context, declaration));
}

/** Whether an error's property must not be sent: its stack, its cause, or private state. */
export function isPrivateToError(context: ReadContext, property: ts.Symbol): boolean {
  return property.name === "stack" || property.name === "cause" || privateName(context, property) !== undefined;
}
