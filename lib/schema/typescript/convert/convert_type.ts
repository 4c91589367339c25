import type ts from "typescript";
import { BIGINT_RANGES } from "../../document/mod.ts";
import { resolve, type Type, TYPE_DEPTH_MAX } from "../../types/mod.ts";
import { isForeign, meansUnknown, reportAny } from "./any_type.ts";
import { constrained } from "../constraints/apply_constraints.ts";
import { isFromLibrary, nameNode, ownNode, type ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { convertIntersection } from "./intersections.ts";
import { docField, docOf } from "../constraints/jsdoc.ts";
import { NAMELESS, unmarked, withMarks } from "../constraint_recovery/mark_constrained_types.ts";
import { ANY_OBJECT, convertObject } from "./objects.ts";
import { isContainer } from "./builtin_types.ts";
import { convertNameless } from "./recursive_types.ts";
import { docOfTypeTags } from "../constraints/typia_tags.ts";
import { instantiationName } from "./generic_type_names.ts";
import { convertTemplates } from "./template_literals.ts";
import { convertUnion } from "./unions.ts";
import { confirmed, namedAlias, type Written } from "./source_type_nodes.ts";
import { UNREADABLE } from "../problem_list.ts";

/** Converts a TypeScript type to a schema type. Types that cannot be serialized are reported as problems. */
export function convertType(context: ReadContext, type: ts.Type, place: Place, written?: Written): Type {
  // Stop descending once the depth limit was hit. A type that contains itself twice would otherwise be read 2 **
  // TYPE_DEPTH_MAX times.
  if (context.problems.isTooDeep && place.depth > 1) return UNREADABLE;
  if (place.depth > TYPE_DEPTH_MAX) {
    context.problems.isTooDeep = true;
    return context.problems.refuse(
      place,
      `types are nested deeper than ${TYPE_DEPTH_MAX}`,
      "give one of the inner types a name with interface or type",
    );
  }
  const node = confirmed(context, type, written);
  const alias = namedAlias(context, type, node);
  if (alias !== undefined) {
    const { symbol, declaration } = alias;
    return defined(context, symbol, { symbol, wanted: symbol.name, declaration, type }, place, declaration.type);
  }
  const named = nameOf(context, type);
  if (named !== undefined) return defined(context, type, { ...named, type }, place, annotationIn(context, named));
  return convertNameless(context, type, place, (at) => convertStructure(context, type, at, node ?? written));
}

/**
 * The maximum nesting of instantiations of one generic type. `interface Nest<T> { inner: Nest<T[]> }` would never end.
 */
const GENERIC_NESTING_MAX = 32;

interface Named {
  symbol: ts.Symbol;
  wanted: string;
  declaration: ts.Node | undefined;
}

/** Returns a type's declared name with its symbol; undefined if the type is anonymous or from the standard library. */
function nameOf(context: ReadContext, type: ts.Type): Named | undefined {
  const { compiler, checker } = context;
  const { aliasSymbol } = type;
  // The checker treats an unresolved name as an alias of any.
  if (type.flags & compiler.TypeFlags.Any) return undefined;
  if (aliasSymbol !== undefined && !isFromLibrary(aliasSymbol)) {
    const wanted = instantiationName(context, aliasSymbol.name, type.aliasTypeArguments ?? []);
    return { symbol: aliasSymbol, wanted, declaration: aliasSymbol.declarations?.[0] };
  }
  const symbol = type.getSymbol();
  if (symbol === undefined || isFromLibrary(symbol)) return undefined;
  const isNamed = (symbol.flags & (compiler.SymbolFlags.Interface | compiler.SymbolFlags.Class)) !== 0 &&
      (type.flags & compiler.TypeFlags.Object) !== 0 ||
    (symbol.flags & compiler.SymbolFlags.Enum) !== 0;
  // Exclude the constructor type (`typeof C`), which has the same symbol as the class.
  if (!isNamed || type.getConstructSignatures().length > 0) return undefined;
  const parameters = (type as ts.InterfaceType).objectFlags & compiler.ObjectFlags.Reference
    ? checker.getTypeArguments(type as ts.TypeReference).filter((argument) => !isThis(argument))
    : [];
  const name = symbol.name === "default" || symbol.name === "__class" ? "Default" : symbol.name;
  return { symbol, wanted: instantiationName(context, name, parameters), declaration: symbol.declarations?.[0] };
}

/** Returns the type node of an alias's declaration. Its parts are hints for converting the parts of the type. */
function annotationIn(context: ReadContext, { declaration }: Named): Written {
  const { compiler } = context;
  return declaration !== undefined && compiler.isTypeAliasDeclaration(declaration) ? declaration.type : undefined;
}

function defined(
  context: ReadContext,
  key: object,
  { symbol, wanted, declaration, type }: Named & { type: ts.Type },
  place: Place,
  written: Written,
): Type {
  const { compiler, definitions } = context;
  const known = definitions.find(key);
  if (known !== undefined) return known;
  const nesting = (place.generics?.get(symbol) ?? 0) + 1;
  const { excess } = definitions;
  if (nesting > GENERIC_NESTING_MAX || excess !== undefined) {
    if (excess === undefined) {
      const message = `${symbol.name} refers to itself with ever larger type arguments, so it has no end`;
      context.problems.add(place, message, "let it refer to itself with the same type arguments");
    } else reportExcess(context, excess, place);
    return UNREADABLE;
  }
  const at: Place = {
    path: place.path,
    node: ownNode(context, declaration && nameNode(declaration)) ?? place.node,
    depth: 0,
    generics: isGeneric(declaration) ? new Map(place.generics).set(symbol, nesting) : place.generics ?? new Map(),
  };
  const body = () => {
    const doc = declaration === undefined ? undefined : docOf(compiler, declaration);
    return { ...docField(doc), type: constrained(context, convertAliased(context, type, at, written), doc, at) };
  };
  const hasProperties = (type.flags & compiler.TypeFlags.Object) !== 0 && !isContainer(context, type);
  return definitions.define(key, wanted, body, hasProperties);
}

/** Says that a service has more types than a document has room for. */
export function reportExcess({ problems }: ReadContext, excess: string, place: Place): void {
  const advice = "write an interface with the properties that are needed, or split the service";
  problems.add(place, `there are more than ${excess}`, advice);
}

/** Converts the target of an alias. An alias of another alias inherits that alias's constraints. */
function convertAliased(context: ReadContext, type: ts.Type, place: Place, written: Written): Type {
  const node = confirmed(context, type, written);
  if (namedAlias(context, type, node) === undefined) return convertStructure(context, type, place, written);
  const other = convertType(context, type, place, node);
  return context.definitions.isComplete(other) ? resolve(other, context.definitions.types) : other;
}

function isGeneric(declaration: ts.Node | undefined): boolean {
  return (declaration as { typeParameters?: unknown } | undefined)?.typeParameters !== undefined;
}

/** Converts a type by its structure, ignoring its name. */
function convertStructure(context: ReadContext, type: ts.Type, place: Place, written: Written): Type {
  const { compiler, checker, problems } = context;
  const { TypeFlags } = compiler;
  const { flags } = type;
  if (flags & TypeFlags.Any) {
    if (meansUnknown(context, written)) return { kind: "unknown" };
    reportAny(context, place, written);
    return UNREADABLE;
  }
  if (flags & TypeFlags.Unknown) return { kind: "unknown" };
  if (flags & TypeFlags.Never) {
    return problems.refuse(
      place,
      "the type is never, which has no values",
      "write the type of the values, such as string[] for []",
    );
  }
  if (flags & TypeFlags.VoidLike) return { kind: "undefined" };
  if (flags & TypeFlags.Null) return { kind: "null" };
  if (flags & TypeFlags.Boolean) return { kind: "boolean" };
  if (flags & TypeFlags.BooleanLiteral) return { kind: "literal", value: checker.typeToString(type) === "true" };
  if (type.isStringLiteral()) return { kind: "literal", value: type.value };
  if (type.isNumberLiteral()) {
    if (Number.isFinite(type.value)) return { kind: "literal", value: type.value };
    return problems.refuse(place, `the literal ${type.value} has no JSON form`, "write number");
  }
  if (flags & TypeFlags.BigIntLiteral) {
    const { negative, base10Value } = (type as ts.BigIntLiteralType).value;
    const value = negative ? `-${base10Value}` : base10Value;
    const [least, greatest] = BIGINT_RANGES.any;
    if (BigInt(value) >= least && BigInt(value) <= greatest) return { kind: "bigintLiteral", value };
    return problems.refuse(place, `the literal ${value}n does not fit 64 bits`, "send it as a string");
  }
  if (flags & TypeFlags.Union) return convertUnion(context, (type as ts.UnionType).types, place, written);
  if (flags & TypeFlags.String) return { kind: "string" };
  if (flags & (TypeFlags.Number | TypeFlags.Enum)) return { kind: "number" };
  if (flags & TypeFlags.BigInt) return { kind: "bigint" };
  if (flags & (TypeFlags.TemplateLiteral | TypeFlags.StringMapping)) return convertTemplates(context, [type], place);
  if (flags & TypeFlags.ESSymbolLike) {
    return problems.refuse(place, "a symbol cannot cross the wire", "use a string, or a union of string literals");
  }
  if (flags & TypeFlags.Intersection) {
    const intersection = type as ts.IntersectionType;
    const parts = unmarked(context, intersection);
    const convert = (): Type => {
      const converted = parts?.length === 1
        ? convertType(context, parts[0]!, place)
        : convertIntersection(context, intersection, place, written);
      const tagged = constrained(context, converted, docOfTypeTags(context, intersection, place), place);
      return withMarks(context, tagged, intersection, place);
    };
    const isObject = (part: ts.Type): boolean => (part.flags & TypeFlags.Object) !== 0 && !isContainer(context, part);
    // Give the type an internal name. A constraint marker makes `type Node = Base & { next?: Node }` lose its own, and
    // without a name its recursion would not end.
    if (parts === undefined || parts.length === 1 || !parts.every(isObject)) return convert();
    return context.definitions.find(type) ??
      context.definitions.define(type, NAMELESS, () => ({ type: convert() }), true);
  }
  if (flags & TypeFlags.NonPrimitive) {
    if (isForeign(context, written)) return ANY_OBJECT;
    return problems.refuse(
      place,
      "object says nothing about its properties",
      "write an interface, or Record<string, unknown>",
    );
  }
  if (isThis(type)) {
    const own = checker.getBaseConstraintOfType(type);
    if (own !== undefined) return convertType(context, own, inside(place, ""), undefined);
  }
  if (flags & TypeFlags.Instantiable) {
    const text = checker.typeToString(type);
    return problems.refuse(
      place,
      `${text} depends on a type parameter that is only known to callers`,
      "write a type without parameters",
    );
  }
  return convertObject(context, type as ts.ObjectType, place, written);
}

/** The polymorphic `this` is a type parameter of a class or interface; the compiler marks it in a field of its own. */
function isThis(type: ts.Type): boolean {
  return (type as { isThisType?: boolean }).isThisType === true;
}
