import type ts from "typescript";
import { compileCheck } from "../../codec/mod.ts";
import type { ResolvedType, TextChecks, Type } from "../../types/mod.ts";
import type { Constraint } from "../constraints/constraint_list.ts";
import type { ReadContext } from "../read_context.ts";
import { isContainer } from "../convert/builtin_types.ts";
import { unionParts, type Written } from "../convert/source_type_nodes.ts";

/*
 * The checker reduces both `Digits | "none"` and `Digits | string` to a string: the alias absorbs the other member. The
 * constraints of Digits must not apply to such a string, so the first pass ignores the alias. In the second pass a
 * marker keeps the members separate, which recovers both the constraints and the literals.
 */

/**
 * Returns the syntax nodes of a union's members. Omits a member that the checker merges with another, as it merges an
 * alias of `string` with a string literal.
 */
export function separateParts(context: ReadContext, written: Written): ts.TypeNode[] {
  const { checker, compiler: { TypeFlags } } = context;
  const nodes = unionParts(context, written);
  const absorbers = [
    { type: checker.getStringType(), absorbs: TypeFlags.StringLike },
    { type: checker.getNumberType(), absorbs: TypeFlags.NumberLike },
    { type: checker.getBigIntType(), absorbs: TypeFlags.BigIntLike },
  ];
  const absorberOf = (part: ts.Type): ts.Type => absorbers.find(({ absorbs }) => part.flags & absorbs)?.type ?? part;
  const partsAt = (node: ts.TypeNode): readonly ts.Type[] => {
    const type = checker.getTypeFromTypeNode(node);
    return type.isUnion() ? type.types : [type];
  };
  const owners = Map.groupBy(nodes.flatMap((node) => [...new Set(partsAt(node).map(absorberOf))]), (part) => part);
  const isShared = (part: ts.Type): boolean => (owners.get(part)?.length ?? 0) > 1 && hidesConstraints(context, part);
  return nodes.filter((node) => !partsAt(node).some(isShared));
}

/**
 * Whether the checker uses this one type for source types that may have different JSDoc constraints, as it uses
 * `string` for all its aliases.
 */
function hidesConstraints(context: ReadContext, type: ts.Type): boolean {
  const { TypeFlags } = context.compiler;
  if (type.isIntersection()) return type.types.some((part) => hidesConstraints(context, part));
  if (type.flags & TypeFlags.Object) return isContainer(context, type);
  return (type.flags & (TypeFlags.String | TypeFlags.Number | TypeFlags.BigInt)) !== 0;
}

/**
 * Returns the literals among `members` that TypeScript merges into `type` in a union, as `"a" | string` becomes
 * `string`. Only a plain string, number or bigint does that, and a sized type such as `u64` does not.
 */
export function literalsOf(type: Type, members: readonly ResolvedType[]): ResolvedType[] {
  const kindOf = (member: ResolvedType): string => typeof valueOf(member);
  const isPlain = /^(string|number|bigint)$/.test(type.kind) && !("format" in type);
  return isPlain ? members.filter((member) => kindOf(member) === type.kind) : [];
}

/** Whether a union's `members` include literals of `type`, such as "a" for `string`, but not `type` itself. */
export function isLiteralsOf(type: Type, members: readonly ResolvedType[]): boolean {
  return literalsOf(type, members).length > 0 && !members.some(({ kind }) => kind === type.kind);
}

/**
 * Whether a key constraint would reject a literal key that the checker has merged into an index signature, such as
 * "none" in `Record<Digits | "none", T>`.
 */
export function refusesKey(type: Type, partners: readonly ResolvedType[], [tag, checks]: Constraint): boolean {
  if (tag !== "propertyNames" || type.kind !== "object") return false;
  const keys = partners.flatMap((partner) => partner.kind === "object" ? Object.keys(partner.properties) : [])
    .filter((key) => !Object.hasOwn(type.properties, key))
    .map((value) => ({ kind: "literal", value } as const));
  return refusedBy({ kind: "string", checks: checks as TextChecks }, keys).length > 0;
}

/**
 * Returns those of `literals` that are not valid values of `type`. The type must not contain or refer to other types.
 */
export function refusedBy(type: Type, literals: readonly ResolvedType[]): ResolvedType[] {
  const takes = compileCheck(type, {}, { has: () => false });
  return literals.filter((literal) => !takes(valueOf(literal)));
}

function valueOf(literal: ResolvedType): unknown {
  if (literal.kind === "bigintLiteral") return BigInt(literal.value);
  return literal.kind === "literal" ? literal.value : undefined;
}
