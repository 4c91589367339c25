import { orElse, shellText } from "../../base/mod.ts";
import { compileCheck } from "../codec/mod.ts";
import {
  type Definitions,
  type ItemBounds,
  type Method,
  type Param,
  resolve,
  type Type,
  type TypeOf,
} from "../types/mod.ts";
import { randomValue } from "../random/mod.ts";
import { type UnionPlan, unionPlan } from "../unions/mod.ts";
import { readArguments } from "./command_arguments.ts";
import { fieldsParam } from "./object_and_rest_parameters.ts";
import { innerType } from "./assign_at_path.ts";
import { jsonOfText } from "./unquoted_text.ts";
import { toJson } from "./to_json.ts";

/** The maximum number of words in an example, which should fit on one line. */
const WORDS_MAX = 16;
/** The maximum depth to which example arguments spell out nested objects as paths, such as `address.city=text`. */
const DEPTH_MAX = 4;
/** The example value for bytes on a command line. */
const FILE = "@file";
/** The example value for bytes in JSON. */
const BASE64 = "Ynl0ZXM=";
/** The constant that replaces random numbers, so that the generator picks the middle choice. */
const CHANCE = 0.5;
/**
 * The step added to the fixed "random" number `CHANCE` for each further example value, so that sibling values differ.
 */
const CHANCE_STEP = 0.13;

/**
 * Returns example command-line arguments for a method: a shell-quoted word for each required value. `greet({ name }: {
 * name: string })` gives `["name=World"]`.
 */
export function exampleWords(method: Method, definitions: Definitions): string[] {
  return plainWords(method, definitions).slice(0, WORDS_MAX).map(quoted);
}

/**
 * Returns the example of `exampleWords` as positional JSON, for a method without a stream parameter. Throws if a type
 * has no example.
 */
export function exampleArguments(method: Method, definitions: Definitions): unknown[] {
  const words = plainWords(method, definitions).map((word) => word.replace(/=@.*/s, `=${BASE64}`));
  const { args } = readArguments(words, "the example", method, definitions);
  return args.map((value, index) => toJson(value, method.params[index]!.type, definitions));
}

function plainWords(method: Method, definitions: Definitions): string[] {
  const words: string[] = [];
  const fieldsAt = fieldsParam(method, definitions);
  method.params.forEach((param, index) => {
    if (param.stream) words.push("-");
    else if (param.optional || param.rest) return;
    else words.push(...wordsFor(param, index === fieldsAt, definitions));
  });
  return words;
}

/**
 * Returns the example arguments for one parameter: `field=value` if its fields can be named alone, and otherwise
 * `param.field=value`.
 */
function wordsFor(param: Param, byField: boolean, definitions: Definitions): string[] {
  const words = byField ? wordsOf([], param.type, definitions) : [];
  // Never prefix a dictionary's keys with the parameter's name, because that name would be read as another key.
  const isKey = byField && innerType(param.type, param.name, undefined, definitions) !== undefined;
  return isKey || byField && words.every((word) => /^[A-Za-z_${]/.test(word))
    ? words
    : wordsOf([param.name], param.type, definitions);
}

/** Returns the assignments of an example value at `path`. Different values of `nth` give different examples. */
function wordsOf(path: readonly string[], type: Type, definitions: Definitions, nth = 0): string[] {
  const scalar = path.length === 0 ? undefined : scalarText(path.at(-1)!, type, definitions, nth);
  if (scalar !== undefined) return [`${path.join(".")}=${scalar}`];
  const isInList = path.some((name) => /^\d+$/.test(name));
  const { list, map } = oneOfEach(type, definitions);
  if (list?.kind === "tuple" && unionPlan(type, definitions).lists !== undefined) {
    // Write the tuple as JSON. The types of its elements select the union member, and unquoted text could be a string
    // or a number.
    const json = JSON.stringify(toJson(drawn(list, []), list, definitions));
    return [path.length === 0 ? json : `${path.join(".")}=${json}`];
  }
  // Show a list inside another list as empty, if that is allowed. This also ends the example of a recursive type.
  if (list !== undefined && list.kind !== "tuple" && isInList && leastOf(list) === 0) return [`${path.join(".")}=[]`];
  if (path.length >= DEPTH_MAX) return [`${path.join(".")}=${map === undefined ? "[]" : "{}"}`];
  const parts = partsOf(type, definitions);
  if (parts.length === 0 && path.length > 0 && map !== undefined) return [`${path.join(".")}={}`];
  const isDeclared = (name: string): boolean => map?.kind === "object" && Object.hasOwn(map.properties, name);
  if (parts.some(([name]) => !isDeclared(name) && !/^[\w$-]+$/.test(name))) {
    // Write the object as JSON, because a path may contain special characters only in declared names.
    const json = JSON.stringify(jsonOfParts(parts, definitions));
    return [path.length === 0 ? json : `${path.join(".")}=${json}`];
  }
  return parts.flatMap(([name, part, index]) => wordsOf([...path, name], part, definitions, index ?? nth));
}

function jsonOfParts(parts: readonly Part[], definitions: Definitions): { [name: string]: unknown } {
  return Object.fromEntries(parts.map(([name, type, nth]) => {
    const text = scalarText(name, type, definitions, nth);
    const isJson = text !== undefined && text !== FILE;
    const json = isJson
      ? jsonOfText(text, type, definitions)
      : toJson(drawn(type, null, nth, definitions), type, definitions);
    return [name, json];
  }));
}

/**
 * Picks one list type and one object or map type from a union's members, to build an example from. Each is undefined if
 * the union has none.
 */
function oneOfEach(type: Type, definitions: Definitions): Pick<UnionPlan, "list" | "map"> {
  const { list, lists, map, maps, objects } = unionPlan(type, definitions);
  const someList = lists?.members[0] ?? list;
  const someMap = objects?.members[0]?.type ?? maps?.members[0] ?? map;
  return { list: someList, map: someMap } as Pick<UnionPlan, "list" | "map">;
}

/** A part of an example value: its name, its type, and an index that makes sibling examples differ. */
type Part = [name: string, type: Type, nth?: number];

/** Returns the parts that an example of a composite type must have. */
function partsOf(type: Type, definitions: Definitions): Part[] {
  const { list, map: object } = oneOfEach(type, definitions);
  if (object?.kind === "map") {
    return several(Math.max(1, leastOf(object)), (nth) => [
      scalarText("key", object.key, definitions, nth) ?? "key",
      object.value,
    ]);
  }
  if (object !== undefined) return propertiesOf(object);
  if (list?.kind === "tuple") {
    return list.items.flatMap((item, index): Part[] => (item.optional ? [] : [[String(index), item.type]]));
  }
  return list === undefined ? [] : several(Math.max(1, leastOf(list)), (nth) => [String(nth), list.items]);
}

/** Returns the properties for an example object: the required ones, and enough others to satisfy `minProperties`. */
function propertiesOf({ properties, index, checks }: TypeOf<"object">): Part[] {
  const least = checks?.minProperties ?? 0;
  const all = Object.entries(properties);
  const required = all.filter(([, property]) => !property.optional);
  const others = all.filter(([, property]) => property.optional).slice(0, Math.max(0, least - required.length));
  const parts = [...required, ...others].map(([name, property]): Part => [name, property.type]);
  if (index === undefined) return parts;
  const missing = Math.max(parts.length === 0 ? 1 : 0, least - parts.length);
  return [...parts, ...several(missing, (nth) => [keyFor(checks?.propertyNames, nth), index])];
}

function several(count: number, part: (nth: number) => [name: string, type: Type]): Part[] {
  return Array.from({ length: Math.min(count, WORDS_MAX) }, (_, nth) => [...part(nth), nth]);
}

/** How many elements or entries a list or a map must have. */
function leastOf(type: Type): number {
  const { minItems = 0, checks } = type as ItemBounds & { checks?: ItemBounds };
  return Math.max(minItems, checks?.minItems ?? 0);
}

/** A name for an entry of a dictionary, as simple as its constraints allow. */
function keyFor(checks: TypeOf<"string">["checks"], nth: number): string {
  const word = `key${nth === 0 ? "" : nth + 1}`;
  if (checks === undefined) return word;
  const type = { kind: "string", checks } as const;
  const isKey = compileCheck(type, {}, { has: () => false });
  return [word, `${nth + 1}`].find(isKey) ?? textFor("key", type, nth);
}

/** Returns a one-word example of a type, or undefined if it has none. A list is one word if its element is. */
function scalarText(
  name: string,
  type: Type,
  definitions: Definitions,
  nth = 0,
  outer: readonly Type[] = [],
): string | undefined {
  const resolved = resolve(type, definitions);
  // End the recursion for a list that contains only itself, such as `type Nest = Nest[]`.
  if (outer.includes(resolved)) return "[]";
  if (resolved.kind === "unknown") return "anything";
  const plan = unionPlan(resolved, definitions);
  if (plan.strings.length > 0) return plan.strings[nth % plan.strings.length];
  if (plan.string !== undefined) return textFor(name, plan.string, nth);
  if (plan.numbers.length > 0) return String(plan.numbers[0]);
  if (plan.number !== undefined) return String(numberFor(plan.number, nth));
  if (plan.bigints.length > 0) return plan.bigints[0];
  if (plan.bigint?.checks !== undefined) return String(drawn(plan.bigint, "1"));
  if (plan.bigint !== undefined) return plan.bigint.minimum ?? plan.bigint.maximum ?? "1";
  if (plan.booleans.length > 0) return String(plan.booleans.at(-1));
  if (plan.date !== undefined) return "2026-01-31";
  if (plan.bytes !== undefined) return FILE;
  const { list } = oneOfEach(resolved, definitions);
  if (list !== undefined && list.kind !== "tuple" && leastOf(list) < 2) {
    return scalarText(name, list.items, definitions, 0, [...outer, resolved]);
  }
  const isEmpty = oneOfEach(resolved, definitions).map === undefined && list === undefined;
  return isEmpty && plan.admitsNull ? "null" : undefined;
}

/**
 * Returns a value of `type` from `randomValue` with fixed randomness, so it is the same every time. Returns `otherwise`
 * if none is found.
 */
function drawn(type: Type, otherwise: unknown, nth = 0, definitions: Definitions = {}): unknown {
  return orElse(() => randomValue(type, definitions, () => (CHANCE + nth * CHANCE_STEP) % 1), otherwise);
}

/** A number that keeps the type's constraints. */
function numberFor(type: TypeOf<"number" | "integer">, nth: number): unknown {
  const { minimum, maximum, checks } = type;
  if (checks === undefined) {
    return minimum === undefined && maximum !== undefined ? maximum - nth : (minimum ?? 1) + nth;
  }
  const { exclusiveMinimum = 0, multipleOf = 1 } = checks;
  const near = Math.max(minimum ?? exclusiveMinimum, exclusiveMinimum);
  const next = (Math.floor(near / multipleOf) + 1 + nth) * multipleOf;
  const isBelow = next <= (checks.maximum ?? maximum ?? Infinity) && next < (checks.exclusiveMaximum ?? Infinity);
  return isBelow && next >= (checks.minimum ?? next) ? next : drawn(type, 1);
}

/** A word of text that keeps the type's constraints. */
function textFor(name: string, type: TypeOf<"string">, nth: number): string {
  if (type.checks !== undefined) return String(drawn(type, "text", nth));
  const text = `${name === "name" ? "World" : "text"}${nth === 0 ? "" : nth + 1}`;
  const { minLength = 0, maxLength = Infinity, pattern = "" } = type;
  const fits = text.length >= minLength && text.length <= maxLength && new RegExp(pattern, "u").test(text);
  // If the plain word violates the constraints, generate a text that satisfies them.
  return fits ? text : String(drawn(type, "text", nth));
}

function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${shellText(word, "'")}'`;
}
