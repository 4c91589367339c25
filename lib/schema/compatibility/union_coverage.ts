import { type Definitions, type ResolvedType, type Type, type TypeOf, unionMembers } from "../types/mod.ts";
import type { UnionPlan } from "../unions/mod.ts";

/**
 * Returns a function that tests whether a member of the receiver's union has a counterpart among the `sent` types. A
 * member without one is reported as an addition.
 */
export function coverage(sent: readonly ResolvedType[]): (member: ResolvedType) => boolean {
  const kinds = new Set<Type["kind"]>(sent.map(({ kind }) => kind));
  const literals = new Set<unknown>();
  for (const member of sent) {
    if (member.kind === "literal") literals.add(member.value);
    else if (member.kind === "bigintLiteral") literals.add(BigInt(member.value));
  }
  return (member) => {
    if (member.kind === "literal") {
      const general = typeof member.value as "string" | "number" | "boolean";
      return literals.has(member.value) || kinds.has(general) ||
        (typeof member.value === "number" && kinds.has("integer"));
    }
    if (member.kind === "bigintLiteral") return kinds.has("bigint") || literals.has(BigInt(member.value));
    return kinds.has(member.kind) || (member.kind === "number" && kinds.has("integer"));
  };
}

/** Whether any `sent` object type has a tag that selects `member` in the receiver's discriminated union. */
export function isSent(
  objects: NonNullable<UnionPlan["objects"]>,
  member: TypeOf<"object">,
  sent: readonly ResolvedType[],
  sender: Definitions,
): boolean {
  const values = objects.members.find(({ type }) => type === member)!.values;
  return sent.some((other) => {
    if (other.kind !== "object" || !Object.hasOwn(other.properties, objects.property)) return false;
    const literals = literalMembers(other.properties[objects.property]!.type, sender);
    return literals.some((literal) => literal.kind === "literal" && values.includes(literal.value));
  });
}

/** The members of a type, with boolean as its two literals. */
export function literalMembers(type: Type, definitions: Definitions): ResolvedType[] {
  return unionMembers(type, definitions).flatMap((member): ResolvedType[] =>
    member.kind === "boolean" ? [{ kind: "literal", value: false }, { kind: "literal", value: true }] : [member]
  );
}
