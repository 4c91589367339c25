import type { Literal, ObjectShape, Shape, UnionShape } from "../model/mod.ts";

/**
 * Maps each object variant of a union to the properties that Pydantic would drop if it chose that variant. These are
 * the properties that only other variants declare, if no literal tag tells those variants apart from it.
 */
export function otherMemberProperties({ variants }: UnionShape): Map<ObjectShape, string[]> {
  const objects = variants.map(({ shape }) => shape).filter((shape) => shape.kind === "object");
  const foreign = new Map<ObjectShape, string[]>();
  for (const member of objects.filter(({ index }) => index === undefined)) {
    const overlapping = objects.filter((other) => !isToldApart(member, other));
    const lost = namesOf(overlapping).difference(namesOf([member]));
    if (lost.size > 0) foreign.set(member, [...lost]);
  }
  return foreign;
}

function namesOf(objects: readonly ObjectShape[]): Set<string> {
  return new Set(objects.flatMap(({ fields }) => fields.map(({ name }) => name)));
}

/** Whether every value of `member` has a literal that `other` refuses. */
function isToldApart(member: ObjectShape, other: ObjectShape): boolean {
  return member.fields.some(({ name, shape, isOptional }) => {
    const ours = literalsOf(shape);
    if (isOptional || ours === undefined) return false;
    return literalsOf(other.fields.find((field) => field.name === name)?.shape)?.isDisjointFrom(ours) ?? false;
  });
}

function literalsOf(shape: Shape | undefined): Set<Literal> | undefined {
  if (shape?.kind === "constant") return new Set([shape.value]);
  return shape?.kind === "enum" ? new Set(shape.members.map(({ value }) => value)) : undefined;
}
