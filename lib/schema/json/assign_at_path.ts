import { abridged, CellError, didYouMean, withReason } from "../../base/mod.ts";
import { type Alternative, unionPlan } from "../unions/mod.ts";
import { type Definitions, itemTypeOf, propertyTypeOf, resolve, type Type } from "../types/mod.ts";
import { alternativesFor, typeOfAny } from "./match_union_members.ts";
import { jsonOfText } from "./unquoted_text.ts";

/** Matches a list index in a path. */
const INDEX = /^\d{1,6}$/;

/**
 * Returns the value to assign at a path, given the type there and any value that an earlier command-line argument
 * assigned.
 */
export type Leaf = (type: Type, existing: unknown) => unknown;

/**
 * Sets the value at a path such as `address.city` or `lines.0.sku` in JSON of `type`, creating missing parents. Returns
 * the updated JSON. Throws INVALID_ARGUMENT if the type has no such path.
 */
export function assignAtPath(
  existing: unknown,
  type: Type,
  path: readonly string[],
  leaf: Leaf,
  definitions: Definitions,
  shown = "",
): unknown {
  const [name, ...rest] = path;
  if (name === undefined) return leaf(type, existing);
  const inner = innerType(type, name, existing, definitions);
  const here = shown === "" ? name : `${shown}.${name}`;
  if (inner === undefined) throw noSuchPlace(type, name, existing, shown, definitions);
  const container = existing ?? (isList(type, definitions) && INDEX.test(name) ? [] : Object.create(null));
  if (typeof container !== "object" || container instanceof Uint8Array) {
    throw new CellError("INVALID_ARGUMENT", `${shown} is given as a value and, with ${here}, in parts`);
  }
  const parts = container as Record<string, unknown>;
  const before = Object.hasOwn(parts, name) ? parts[name] : undefined;
  parts[name] = assignAtPath(before, inner, rest, leaf, definitions, here);
  return parts;
}

/** Returns the property names of a type, or undefined if it accepts any name. */
export function namesWithin(type: Type, definitions: Definitions): string[] | undefined {
  const resolved = resolve(type, definitions);
  if (resolved.kind === "unknown") return undefined;
  const { map, maps, objects } = unionPlan(resolved, definitions);
  const members = map === undefined ? maps?.members ?? objects?.members.map(({ type }) => type) ?? [] : [map];
  const names = new Set<string>();
  for (const member of members) {
    if (member.kind !== "object" || (member.index !== undefined && objects === undefined)) return undefined;
    for (const name of Object.keys(member.properties)) names.add(name);
  }
  return [...names];
}

/** Whether a value of this type has names in it that a user can give one by one. */
export function isObjectLike(type: Type, definitions: Definitions): boolean {
  const resolved = resolve(type, definitions);
  if (resolved.kind === "unknown") return false;
  const { map, maps, objects } = unionPlan(resolved, definitions);
  return map !== undefined || maps !== undefined || objects !== undefined;
}

/** The type of the part called `name`; undefined when there is none. */
export function innerType(type: Type, name: string, existing: unknown, definitions: Definitions): Type | undefined {
  const resolved = resolve(type, definitions);
  if (resolved.kind === "unknown") return resolved;
  const { list, lists, map, maps, objects } = unionPlan(resolved, definitions);
  const decision = INDEX.test(name) && lists !== undefined ? lists : maps;
  if (decision !== undefined) {
    const isStarted = typeof existing === "object" && existing !== null;
    const members = isStarted ? alternativesFor(existing, decision, false) : decision.members;
    const partsOf = (some: readonly Alternative[]): Type[] =>
      some.map((member) => partOf(member, name, definitions)).filter((part) => part !== undefined);
    const types = partsOf(members);
    // If no union member that matches the value so far has a part called `name`, take the part's type from all members.
    // The codec reports the mismatch later.
    return typeOfAny(types.length > 0 ? types : partsOf(decision.members), definitions);
  }
  if (list !== undefined && INDEX.test(name)) return partOf(list, name, definitions);
  if (map !== undefined) return partOf(map, name, definitions);
  if (objects === undefined) return undefined;
  if (name === objects.property) {
    const literals = objects.members.flatMap((member) => member.values);
    return { kind: "union", members: literals.map((value) => ({ kind: "literal", value })) };
  }
  const chosen = (existing as Record<string, unknown> | undefined)?.[objects.property];
  const members = objects.members.filter((member) => member.values.some((value) => value === chosen));
  const candidates = members.length > 0 ? members : objects.members;
  return candidates.map((member) => propertyTypeOf(member.type, name)).find((found) => found !== undefined);
}

function partOf(container: Alternative, name: string, definitions: Definitions): Type | undefined {
  if (container.kind === "map") return isKey(name, container.key, definitions) ? container.value : undefined;
  return container.kind === "object" ? propertyTypeOf(container, name) : itemTypeOf(container, Number(name));
}

/** Whether text can stand for a key of this type. */
function isKey(name: string, type: Type, definitions: Definitions): boolean {
  if (typeof jsonOfText(name, type, definitions) !== "string" || resolve(type, definitions).kind === "unknown") {
    return true;
  }
  const plan = unionPlan(type, definitions);
  if (plan.string !== undefined || plan.strings.includes(name)) return true;
  // Accept dates, bytes and bigints here. They are validated later, when they are converted from text.
  return plan.date !== undefined || plan.bytes !== undefined || (plan.bigint !== undefined && /^-?\d+$/.test(name));
}

/** Whether a value of this type can be a list. */
export function isList(type: Type, definitions: Definitions): boolean {
  const resolved = resolve(type, definitions);
  if (resolved.kind === "unknown") return false;
  const { list, lists } = unionPlan(resolved, definitions);
  return list !== undefined || lists !== undefined;
}

function noSuchPlace(type: Type, name: string, existing: unknown, shown: string, definitions: Definitions): CellError {
  const where = shown === "" ? "the argument" : shown;
  if (isList(type, definitions)) {
    return new CellError("INVALID_ARGUMENT", `${where} is a list: expected a number after it, found "${name}"`);
  }
  // For a union, suggest only the names that fit the values given so far.
  const names = (namesWithin(type, definitions) ?? [])
    .filter((known) => innerType(type, known, existing, definitions) !== undefined);
  if (names.length === 0) return new CellError("INVALID_ARGUMENT", `${where} has no parts, found "${name}" after it`);
  const near = didYouMean(name, names);
  const hint = near || ` It has ${abridged(names, 10).join(", ")}.`;
  const error = new CellError("INVALID_ARGUMENT", `${where} has no "${name}".${hint}`);
  return near === "" ? error : withReason(error, { kind: "misspelt" });
}
