import type ts from "typescript";
import type { Property, Type } from "../../types/mod.ts";
import { brandsOf, isBrandSymbol } from "./branded_types.ts";
import { convertBuiltin, hasBehaviour, hintFor, isLibraryType } from "./builtin_types.ts";
import { isForeign } from "./any_type.ts";
import { isBehaviourOfClass, isGetter, isPlainGetter, isWrittenAsText, refusalOfClass } from "./data_classes.ts";
import { constrained } from "../constraints/apply_constraints.ts";
import { isFromLibrary, nameNode, ownNode, type ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { convertExtended } from "./extended_containers.ts";
import { indexOf } from "./index_signatures.ts";
import { docField, docOf } from "../constraints/jsdoc.ts";
import { mappedValue } from "./mapped_types.ts";
import { isError, isErrorOfPackage, isPrivateToError } from "./error_types.ts";
import { docsOfConstraints } from "../constraints/property_constraints.ts";
import { convertTuple } from "./tuples.ts";
import { convertOptional } from "./unions.ts";
import { annotationOf, argument, type Written } from "./source_type_nodes.ts";

/** Converts an array, a tuple, a library type, or an object with properties. */
export function convertObject(context: ReadContext, type: ts.ObjectType, place: Place, written: Written): Type {
  const { checker, problems } = context;
  const value = mappedValue(context, type);
  if (value !== undefined) return context.convertType(context, value, place);
  if (checker.isArrayType(type)) {
    const item = checker.getTypeArguments(type as ts.TypeReference)[0]!;
    return {
      kind: "array",
      items: context.convertType(context, item, inside(place, "[]"), argument(context, written, 0)),
    };
  }
  if (checker.isTupleType(type)) return convertTuple(context, type as ts.TupleTypeReference, place, written);
  const symbol = type.getSymbol();
  if (symbol !== undefined && isFromLibrary(symbol)) {
    const builtin = convertBuiltin(context, symbol.name, type, place, written);
    if (builtin !== undefined) return builtin;
    if (isError(context, type) && isForeign(context, written)) return convertProperties(context, type, place, written);
    if (hasBehaviour(context, type)) {
      return problems.refuse(place, `${symbol.name} cannot cross the wire`, hintFor(symbol.name));
    }
  }
  return convertExtended(context, type, place) ?? convertProperties(context, type, place, written);
}

/** Converts an object type, or an intersection of several, to an object with properties. */
export function convertProperties(context: ReadContext, type: ts.Type, place: Place, written?: Written): Type {
  const { checker, problems } = context;
  if (type.getCallSignatures().length > 0 || type.getConstructSignatures().length > 0) {
    return problems.refuse(place, "a function cannot cross the wire", hintFor("Function"));
  }
  const refusal = refusalOfClass(context, type);
  if (refusal !== undefined && isWrittenAsText(context, type)) return { kind: "string" };
  const isFailure = (refusal !== undefined || isLibraryType(type)) && isErrorOfPackage(context, type);
  if (refusal !== undefined && !isFailure) return problems.refuse(place, refusal.message, refusal.hint);
  const properties: { [name: string]: Property } = {};
  const brands = brandsOf(context, type);
  const hasData = checker.getPropertiesOfType(type).some((property) => !isBehaviourOfClass(context, property));
  for (const property of checker.getPropertiesOfType(type)) {
    if (brands.has(property.name) || isBrandSymbol(context, property)) continue;
    if (isFailure && isPrivateToError(context, property)) continue;
    const isComputed = isBehaviourOfClass(context, property);
    if (isComputed && !isGetter(context, property)) continue;
    const declaration = property.valueDeclaration ?? property.declarations?.[0];
    const at = inside(place, step(property, declaration), declaration && ownNode(context, nameNode(declaration)));
    if (isComputed && hasData && !isPlainGetter(context, property)) {
      if (at.node !== place.node) problems.warn(at, UNSENT_GETTER);
      continue;
    }
    if (property.name === "__proto__" || String(property.escapedName).startsWith("__@")) {
      problems.add(at, "a property with this key cannot cross the wire", "use a property with another name");
      continue;
    }
    const converted = convertProperty(context, property, declaration, at, recordValue(context, written));
    // Getters beside data properties are optional, so that callers need not compute them.
    properties[property.name] = isComputed && hasData ? { ...converted, optional: true } : converted;
  }
  const index = indexOf(context, type, place, recordValue(context, written));
  if (index.index === undefined && isAnyObject(context, type)) return ANY_OBJECT;
  return { kind: "object", properties, ...index };
}

const UNSENT_GETTER = "this getter is not sent: beside data, only getters of texts, numbers, booleans, dates and " +
  "lists of these are. Make it a property";

/** An object of unknown shape. All of its properties are sent. */
export const ANY_OBJECT: Type = { kind: "object", properties: {}, index: { kind: "unknown" } };

function convertProperty(
  context: ReadContext,
  property: ts.Symbol,
  declaration: ts.Declaration | undefined,
  place: Place,
  recordValue: Written,
): Property {
  const { compiler, checker } = context;
  const declared = checker.getTypeOfSymbol(property);
  const { type, optional } = convertOptional(context, declared, place, annotationOf(declaration) ?? recordValue);
  const isOptional = optional || (property.flags & compiler.SymbolFlags.Optional) !== 0;
  const doc = declaration === undefined ? undefined : docOf(compiler, declaration);
  let result = type;
  for (const own of docsOfConstraints(context, property, declared, declaration, doc)) {
    result = constrained(context, result, own, place);
  }
  return {
    ...docField(doc),
    type: result,
    ...(isOptional ? { optional: true as const } : {}),
  };
}

/**
 * Returns the syntax node of T if `written` is `Record<string, T>`. A Record's values have no declaration from which to
 * get it.
 */
function recordValue(context: ReadContext, written: Written): Written {
  const { compiler } = context;
  const isRecord = written !== undefined && compiler.isTypeReferenceNode(written) &&
    written.typeName.getText() === "Record";
  return isRecord ? argument(context, written, 1) : undefined;
}

/**
 * Whether a type was written `{}`, which means any object. An empty interface may gain properties later, so it means an
 * empty object.
 */
function isAnyObject({ compiler, checker }: ReadContext, type: ts.Type): boolean {
  if (checker.getPropertiesOfType(type).length > 0 || checker.getIndexInfosOfType(type).length > 0) return false;
  if (type.isIntersection()) return false;
  const isLiteral = ((type.getSymbol()?.flags ?? 0) & compiler.SymbolFlags.TypeLiteral) !== 0;
  return isLiteral && ((type as ts.ObjectType).objectFlags & compiler.ObjectFlags.Mapped) === 0;
}

/** Formats a property as a segment of an error path. */
function step(property: ts.Symbol, declaration: ts.Declaration | undefined): string {
  if (/^[A-Za-z_$][\w$]*$/.test(property.name)) return `.${property.name}`;
  // The compiler's internal name for a symbol-keyed property is unreadable.
  const isSymbol = String(property.escapedName).startsWith("__@");
  return isSymbol && declaration !== undefined ? nameNode(declaration).getText() : `[${JSON.stringify(property.name)}]`;
}
