import type ts from "typescript";
import { omitLabels, type Type } from "../../types/mod.ts";
import { separateParts } from "../constraint_recovery/absorbed_union_members.ts";
import { isForeign } from "./any_type.ts";
import type { ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { convertTemplates } from "./template_literals.ts";
import { unionParts, type Written } from "./source_type_nodes.ts";

/**
 * Converts a union. The checker has flattened it, so complete enums and aliases are reassembled, using the source node
 * if there is one. `true | false` becomes boolean.
 */
export function convertUnion(context: ReadContext, types: readonly ts.Type[], place: Place, written: Written): Type {
  const { compiler } = context;
  const { TypeFlags } = compiler;
  const at = inside(place, "");
  const left = new Set(types);
  const members: Type[] = [];
  const take = (type: ts.Type, parts: readonly ts.Type[], node?: ts.TypeNode): void => {
    for (const part of parts) left.delete(part);
    const member = context.convertType(context, type, at, node);
    members.push(...(member.kind === "union" ? member.members : [member]));
  };
  const isTemplate = (type: ts.Type): boolean => (type.flags & TypeFlags.TemplateLiteral) !== 0;
  if ([...left].some(isTemplate)) {
    // Merge the template literal types and string literals into one string pattern, because the wire format cannot
    // distinguish several string members of a union.
    const strings = [...left].filter((type) => isTemplate(type) || type.isStringLiteral());
    for (const type of strings) left.delete(type);
    members.push(convertTemplates(context, strings, at));
  }
  for (const node of separateParts(context, written)) {
    const type = context.checker.getTypeFromTypeNode(node);
    const parts = partsOf(type);
    if (parts.length > 0 && parts.every((part) => left.has(part))) take(type, parts, node);
  }
  for (const type of left) {
    const whole = wholeEnum(context, type, left);
    // If the union is exactly one enum, the enum itself is being converted, so its members stay separate.
    if (whole !== undefined && partsOf(whole).length < types.length) take(whole, partsOf(whole));
  }
  const booleans = [...left].filter((type) => type.flags & TypeFlags.BooleanLiteral);
  if (booleans.length === 2) {
    for (const type of booleans) left.delete(type);
    members.push({ kind: "boolean" });
  }
  for (const type of left) take(type, [type]);
  const ordered = withoutRepetitions(members);
  if (ordered.length === 1) return ordered[0]!;
  const union: Type = { kind: "union", members: ordered };
  context.unionChecks.union(union, place, isForeign(context, written));
  return union;
}

/** The enum that a literal is a member of, if it has several and all of them are among `types`. */
function wholeEnum(context: ReadContext, type: ts.Type, types: ReadonlySet<ts.Type>): ts.Type | undefined {
  if ((type.flags & context.compiler.TypeFlags.EnumLiteral) === 0) return undefined;
  const whole = context.checker.getBaseTypeOfLiteralType(type);
  const parts = partsOf(whole);
  return parts.length > 1 && parts.every((part) => types.has(part)) ? whole : undefined;
}

function partsOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

/** Removes duplicate members, and moves `null` and `undefined` to the end. */
function withoutRepetitions(members: Type[]): Type[] {
  const unique = [...new Map(members.map((member) => [JSON.stringify(member, omitLabels), member])).values()];
  const isNothing = (member: Type): boolean => member.kind === "null" || member.kind === "undefined";
  return [...unique.filter((member) => !isNothing(member)), ...unique.filter(isNothing)];
}

/** Converts a type without its `undefined`. If it had one, the property or parameter is optional. */
export function convertOptional(
  context: ReadContext,
  type: ts.Type,
  place: Place,
  written: Written,
): { type: Type; optional: boolean } {
  const { TypeFlags } = context.compiler;
  const isNothing = (part: ts.Type): boolean => (part.flags & TypeFlags.VoidLike) !== 0;
  const present = partsOf(type).filter((part) => !isNothing(part));
  if (present.length === partsOf(type).length) {
    return { type: context.convertType(context, type, place, written), optional: false };
  }
  if (present.length === 0) return { type: { kind: "undefined" }, optional: true };
  // If an alias covers all members except undefined, as in `name?: Alias` or `Alias | undefined`, convert the alias
  // itself instead of its members.
  const isUnion = unionParts(context, written).length > 0;
  for (const node of isUnion ? separateParts(context, written) : written === undefined ? [] : [written]) {
    const whole = context.checker.getTypeFromTypeNode(node);
    const parts = partsOf(whole);
    if (parts.length === present.length && parts.every((part) => present.includes(part))) {
      return { type: context.convertType(context, whole, place, node), optional: true };
    }
  }
  const whole = wholeEnum(context, present[0]!, new Set(present));
  if (whole !== undefined && partsOf(whole).length === present.length) {
    return { type: context.convertType(context, whole, place), optional: true };
  }
  if (present.length === 1) return { type: context.convertType(context, present[0]!, place), optional: true };
  return { type: convertUnion(context, present, place, written), optional: true };
}
