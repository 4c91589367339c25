import { type Definitions, type ResolvedType, type Type, unionMembers } from "../types/mod.ts";
import type { UnionPlan } from "../unions/mod.ts";

/** Tells whether a member of the receiver's union has a counterpart among those that are sent, so is no addition. */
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

/** Whether objects are sent that the receiver would take for this member. */
export function isSent(
  objects: NonNullable<UnionPlan["objects"]>,
  member: Extract<ResolvedType, { kind: "object" }>,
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
