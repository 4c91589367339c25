import { type Alternative, unionPlan } from "../unions/mod.ts";
import { type Definitions, resolve, type Type, type TypeOf } from "../types/mod.ts";
import { takesKeys } from "./cached_type_checks.ts";

/*
 * A Map is written as an object if its keys are text, else as an array of [key, value]. In a union the form is a hint to
 * the member, and an array of pairs may be a list, too.
 */

type MapType = TypeOf<"map">;

/** Whether JSON has the form of a Map whose keys are not text. */
export function isPairs(json: unknown): json is [unknown, unknown][] {
  return Array.isArray(json) && json.every((pair) => Array.isArray(pair) && pair.length === 2);
}

/** Whether every value of the type is a string. */
export function isText(type: Type, definitions: Definitions): boolean {
  const resolved = resolve(type, definitions);
  if (resolved.kind === "union") return resolved.members.every((member) => isText(member, definitions));
  return resolved.kind === "string" || (resolved.kind === "literal" && typeof resolved.value === "string");
}

/** Sorts union members so that those normally written in the form of `json`, object or array, come first. */
export function byForm(members: readonly Alternative[], json: object, definitions: Definitions): Alternative[] {
  const isUsual = (member: Alternative): boolean =>
    member.kind !== "map" || isText(member.key, definitions) !== Array.isArray(json);
  return [...members.filter(isUsual), ...members.filter((member) => !isUsual(member))];
}

/**
 * Returns the Map members of a union that a JSON array of pairs may represent. Returns none unless the union also has
 * list members.
 */
export function mapsBesideLists(json: unknown, union: Type, definitions: Definitions): MapType[] {
  if (!isPairs(json) || json.length === 0) return [];
  const { list, lists, map, maps } = unionPlan(union, definitions);
  if (list === undefined && lists === undefined) return [];
  return byForm(maps?.members ?? (map === undefined ? [] : [map]), json, definitions)
    .filter((member) => member.kind === "map");
}

/**
 * Picks the union member for `value`: the first of `members` or, if the value is a Map, the first member that accepts
 * its keys.
 */
export function memberOfKeys(
  members: readonly Alternative[],
  value: object,
  definitions: Definitions,
): Type | undefined {
  if (members.length < 2 || !(value instanceof Map)) return members[0];
  return members.find((member) => member.kind === "map" && takesKeys(member.key, value, definitions)) ?? members[0];
}
