import type { ResolvedType, Type } from "../../types/mod.ts";
import type { ConstraintTag } from "./jsdoc.ts";

/** A constraint's tag and value. */
export type Constraint = readonly [tag: ConstraintTag | "propertyNames", value: unknown];

/** Whether a type, or something inside it, can have constraints. */
export function canBeConstrained({ kind }: Type): boolean {
  return !/^(unknown|null|undefined|boolean|date|literal|bigintLiteral)$/.test(kind);
}

/** All constraints of a type, whether or not they are part of its fingerprint. */
export function constraintsOf(type: Type): Constraint[] {
  const { checks = {}, ...own } = type as { checks?: { patterns?: string[] } };
  const { patterns = [], ...others } = checks;
  const isConstraint = ([tag]: [string, unknown]): boolean => /^(min|max)[A-Z]?\w+$|^pattern$/.test(tag);
  return [
    ...Object.entries(own).filter(isConstraint),
    ...Object.entries(others),
    ...patterns.map((pattern) => ["pattern", pattern]),
  ] as unknown as Constraint[];
}

/** Returns the constraints that all lists share, with the loosest value of each bound. */
export function sharedConstraints([first = [], ...others]: readonly (readonly Constraint[])[]): Constraint[] {
  return first.flatMap((constraint) => {
    let loosest = constraint;
    for (const other of others) {
      const same = other.find((one) => isSame(one, constraint)) ??
        other.find(([tag]) => isBound(tag) && tag === constraint[0]);
      if (same === undefined) return [];
      if (isStricter(loosest, same)) loosest = same;
    }
    return [loosest];
  });
}

/** Whether a type already has this constraint, or a stricter bound with the same tag. */
export function isEnforced(type: Type, constraint: Constraint): boolean {
  return constraintsOf(type).some((own) =>
    isSame(own, constraint) || (own[0] === constraint[0] && isBound(own[0]) && isStricter(own, constraint))
  );
}

function isSame([tag, value]: Constraint, [otherTag, other]: Constraint): boolean {
  return tag === otherTag && JSON.stringify(value) === JSON.stringify(other);
}

function isBound(tag: Constraint[0]): boolean {
  return /^(exclusive)?(min|max)/i.test(tag);
}

/** Whether one of two bounds with the same tag leaves fewer values. */
function isStricter([tag, value]: Constraint, [, other]: Constraint): boolean {
  if (!isBound(tag) || value === other) return false;
  const [a, b] = typeof value === "string"
    ? [BigInt(value), BigInt(other as string)]
    : [value as number, other as number];
  return /min/i.test(tag) ? a > b : a < b;
}

/** Returns the types with the fewest properties, which are the closest matches. */
export function closest(types: readonly ResolvedType[]): readonly ResolvedType[] {
  const sizes = types.map((type) => type.kind === "object" ? Object.keys(type.properties).length : 0);
  return types.filter((_, index) => sizes[index] === Math.min(...sizes));
}

/** Whether two types are equal apart from constraints, by a shallow comparison. */
export function isLike(type: Type, other: ResolvedType): boolean {
  if (type.kind !== other.kind) return false;
  if (type.kind === "tuple" && other.kind === "tuple") return type.items.length === other.items.length;
  if (type.kind !== "object" || other.kind !== "object") return true;
  return Object.entries(type.properties).every(([name, property]) => {
    const partner = Object.hasOwn(other.properties, name) ? other.properties[name] : undefined;
    if (partner === undefined) return false;
    return property.type.kind !== "literal" || partner.type.kind !== "literal" ||
      property.type.value === partner.type.value;
  });
}
