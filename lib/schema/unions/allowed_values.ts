import { Row } from "./decision_automaton.ts";
import type { Alternative } from "./other_member_properties.ts";
import { type Definitions, resolve, type Type, unionMembers } from "../types/mod.ts";

/** The values that a type allows at one property or index: a bit mask of `Row` categories, plus individual literals. */
export interface Admission {
  rows: number;
  literals: ReadonlySet<string | number>;
}

/** Allows only an absent value. Used for a property or index that a member does not declare. */
export const NOTHING_THERE: Admission = { rows: 1 << Row.absent, literals: new Set() };

/** Caches `admissionOf`. Schemas are immutable, and members of a union often share types. */
const known = new WeakMap<Definitions, WeakMap<Type, Admission[]>>();

/**
 * Returns the value categories and literals that a type allows. Undefined counts as nil in a list, and as absent in a
 * property.
 */
export function admissionOf(type: Type, definitions: Definitions, isElement: boolean, isOptional = false): Admission {
  const resolved = resolve(type, definitions);
  let types = known.get(definitions);
  if (types === undefined) known.set(definitions, types = new WeakMap());
  let forms = types.get(resolved);
  if (forms === undefined) types.set(resolved, forms = []);
  return forms[(isElement ? 1 : 0) + (isOptional ? 2 : 0)] ??= lookedAt(resolved, definitions, isElement, isOptional);
}

function lookedAt(type: Type, definitions: Definitions, isElement: boolean, isOptional: boolean): Admission {
  let rows = isOptional ? 1 << Row.absent : 0;
  const literals = new Set<string | number>();
  for (const member of unionMembers(type, definitions)) {
    if (member.kind !== "literal") rows |= rowsOf(member.kind, isElement);
    else if (typeof member.value === "boolean") rows |= 1 << (member.value ? Row.true : Row.false);
    else literals.add(member.value);
  }
  return { rows, literals };
}

function rowsOf(kind: Exclude<Type["kind"], "literal">, isElement: boolean): number {
  switch (kind) {
    case "null":
      return 1 << Row.nil;
    case "undefined":
      return 1 << (isElement ? Row.nil : Row.absent);
    case "boolean":
      return 1 << Row.true | 1 << Row.false;
    case "number":
    case "integer":
      return 1 << Row.number;
    case "bigint":
    case "bigintLiteral":
      return 1 << Row.bigint;
    case "string":
      return 1 << Row.string;
    case "bytes":
      return 1 << Row.bytes;
    case "date":
      return 1 << Row.date;
    case "array":
    case "set":
    case "tuple":
      return 1 << Row.list;
    case "map":
    case "object":
      return 1 << Row.map;
    default:
      return (1 << Row.literals) - 1;
  }
}

/** Returns the values that a member allows at a property or index, or undefined if it declares nothing there. */
export function admissionAt(member: Alternative, at: string | number, definitions: Definitions): Admission | undefined {
  const of = (type: Type | undefined, isOptional: boolean): Admission | undefined =>
    type === undefined ? undefined : admissionOf(type, definitions, typeof at === "number", isOptional);
  switch (member.kind) {
    case "array":
    case "set":
      return of(member.items, (member.minItems ?? 0) <= (at as number));
    case "tuple": {
      const item = member.items[at as number];
      return item === undefined ? of(member.rest, true) : of(item.type, item.optional === true);
    }
    case "map":
      return admits(admissionOf(member.key, definitions, true), at as string) ? of(member.value, true) : undefined;
    case "object": {
      const property = Object.hasOwn(member.properties, at) ? member.properties[at as string] : undefined;
      return property === undefined ? of(member.index, true) : of(property.type, property.optional === true);
    }
  }
}

/** Whether a string or a number is among the allowed values. */
export function admits({ rows, literals }: Admission, literal: string | number): boolean {
  return literals.has(literal) || (rows & 1 << (typeof literal === "string" ? Row.string : Row.number)) !== 0;
}

/** Whether two sets of allowed values have no value in common. */
export function areDisjoint(one: Admission, other: Admission): boolean {
  return (one.rows & other.rows) === 0 && !hasLiteralOf(one, other) && !hasLiteralOf(other, one);
}

function hasLiteralOf(one: Admission, other: Admission): boolean {
  for (const literal of other.literals) if (admits(one, literal)) return true;
  return false;
}

/** Whether two sets of allowed values are equal. */
export function areEqual(one: Admission, other: Admission): boolean {
  if (one.rows !== other.rows || one.literals.size !== other.literals.size) return false;
  for (const literal of one.literals) if (!other.literals.has(literal)) return false;
  return true;
}

/** Merges the number and bigint categories, since other languages encode a bigint like any other integer. */
export function asWritten({ rows, literals }: Admission): Admission {
  return { rows: (rows & ANY_NUMBER) === 0 ? rows : rows | ANY_NUMBER, literals };
}

const ANY_NUMBER = 1 << Row.number | 1 << Row.bigint;
