import { BIGINT_RANGES, INTEGER_RANGES } from "../../document/mod.ts";
import type { Type } from "../../types/mod.ts";
import { BadConstraint, countOf, inOrder, numberOf, patternOf } from "./constraint_values.ts";
import type { ConstraintTag } from "./jsdoc.ts";

/**
 * Returns `type` with the constraint of a JSDoc tag added, such as a bound or a pattern. `text` is the tag's value, and
 * the constraint becomes part of the type's fingerprint.
 */
export function narrowed(type: Type, tag: ConstraintTag, text: string): Type {
  switch (type.kind) {
    case "number":
    case "integer":
      return checkedNumber({ ...type, ...bound(type, tag, numberOf(tag, text, type.kind === "integer")) });
    case "bigint":
      return checkedBigint({ ...type, ...bigintBound(type, tag, text) });
    default:
      if (type.kind === "string" && tag === "pattern") return { ...type, pattern: onlyPattern(type.pattern, text) };
      return checkedCounts({ ...type, ...bound(type, tag, countOf(tag, text)) });
  }
}

/** Returns the bound for `tag`. If the type already has that bound from a type alias, the stricter of the two wins. */
function bound(type: Type, tag: ConstraintTag, value: number): { [tag: string]: number } {
  const before = (type as { [tag: string]: unknown })[tag];
  if (typeof before !== "number") return { [tag]: value };
  return { [tag]: tag.startsWith("min") ? Math.max(before, value) : Math.min(before, value) };
}

function bigintBound(type: Type & { kind: "bigint" }, tag: ConstraintTag, text: string): { [tag: string]: string } {
  if (!/^-?\d+$/.test(text)) throw new BadConstraint(`@${tag} of a bigint expects a whole number, found "${text}"`);
  const value = BigInt(text);
  const before = BigInt((type as { [tag: string]: unknown })[tag] as string | undefined ?? value);
  const isStricter = tag === "minimum" ? value > before : value < before;
  return { [tag]: String(isStricter ? value : before) };
}

function checkedNumber(type: Type & { kind: "number" | "integer" }): Type {
  inOrder(type.minimum, type.maximum, "minimum", "maximum");
  if (type.kind === "integer") {
    const [least, greatest] = INTEGER_RANGES[type.format];
    if ((type.minimum ?? least) > greatest || (type.maximum ?? greatest) < least) {
      throw new BadConstraint(`no ${type.format} is within the bounds: it goes from ${least} to ${greatest}`);
    }
  }
  return type;
}

function checkedBigint(type: Type & { kind: "bigint" }): Type {
  const [least, greatest] = BIGINT_RANGES[type.format ?? "any"];
  const minimum = BigInt(type.minimum ?? least);
  const maximum = BigInt(type.maximum ?? greatest);
  inOrder(minimum, maximum, "minimum", "maximum");
  if (minimum > greatest || maximum < least) {
    throw new BadConstraint(`no bigint is within the bounds: it goes from ${least} to ${greatest}`);
  }
  return type;
}

function checkedCounts(type: Type): Type {
  const counts = type as { minLength?: number; maxLength?: number; minItems?: number; maxItems?: number };
  inOrder(counts.minLength, counts.maxLength, "minLength", "maxLength");
  inOrder(counts.minItems, counts.maxItems, "minItems", "maxItems");
  return type;
}

function onlyPattern(before: string | undefined, text: string): string {
  if (before !== undefined) throw new BadConstraint("@pattern is given twice: here and by the type; keep one of them");
  return patternOf(text);
}
