import { editDistance } from "../../../base/mod.ts";
import { CONSTRAINT_TAGS, type ConstraintTag } from "./jsdoc.ts";

/** Other tools' names for Cell's tags. Ignoring them would silently lose a check. */
const MISTAKEN = new Map<string, ConstraintTag>([
  ["min", "minimum"],
  ["max", "maximum"],
  ["exclusivemin", "exclusiveMinimum"],
  ["exclusivemax", "exclusiveMaximum"],
  ["minlen", "minLength"],
  ["maxlen", "maxLength"],
  ["regex", "pattern"],
  ["regexp", "pattern"],
  ...CONSTRAINT_TAGS.map((tag) => [tag.toLowerCase(), tag] as const),
]);

/** The minimum tag lengths at which one and two typos are detected. Shorter names resemble too many words. */
const TYPO_LENGTH_MIN = 5;
const TWO_TYPOS_LENGTH_MIN = 9;
/** Words that resemble a constraint tag but mean something else. */
const OTHERS = new Set(["formats", "minimal", "maximal", "patterns"]);

/** The constraint that a tag is, or was most likely meant to be; undefined for tags that are none. */
export function constraintNamed(name: string): ConstraintTag | undefined {
  const known = MISTAKEN.get(name.toLowerCase());
  if (known !== undefined || name.length < TYPO_LENGTH_MIN || OTHERS.has(name)) return known;
  const typos = name.length < TWO_TYPOS_LENGTH_MIN ? 1 : 2;
  return CONSTRAINT_TAGS.find((tag) => editDistance(name.toLowerCase(), tag.toLowerCase()) <= typos);
}

/** JSON Schema keywords that users write as tags but Cell does not enforce, each with an alternative. */
const NOT_ENFORCED: { readonly [tag: string]: string } = {
  additionalItems: "write a tuple",
  additionalProperties: "properties that a type does not declare are passed over",
  const: "write the value as a literal type",
  contains: "check it in the method",
  contentEncoding: "write Uint8Array for binary data",
  contentMediaType: "check it in the method",
  dependentRequired: "write a union of objects",
  enum: "write a union of literals",
  items: "write the constraint at an alias for the type of the elements",
  maxContains: "check it in the method",
  minContains: "check it in the method",
  nullable: "write T | null",
  patternProperties: "write an index signature whose key is a template literal",
  prefixItems: "write a tuple",
  propertyNames: "write Record<Name, ...> with a constraint at the alias Name",
};

/** The advice for a tag that is a keyword of JSON Schema and that Cell does not enforce. */
export function remedyFor(tag: string): string | undefined {
  return Object.hasOwn(NOT_ENFORCED, tag) ? NOT_ENFORCED[tag] : undefined;
}
