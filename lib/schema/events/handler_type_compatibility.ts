import { didYouMean, GrowableBuffer, succeeds } from "../../base/mod.ts";
import { compileCodec } from "../codec/mod.ts";
import { compareEventTypes } from "../compatibility/mod.ts";
import {
  type Definitions,
  definitionsReached,
  type ResolvedType,
  type Type,
  typeText,
  unionMembers,
} from "../types/mod.ts";
import type { EventHandler, EventType } from "./service_events.ts";
import { optionExample, type OptionProblem, type WrittenOptions } from "./handler_options.ts";

/** A type with only those definitions that it refers to. */
export function eventTypeOf(type: Type, definitions: Definitions): EventType {
  const names = definitionsReached([type], (name) => definitions[name]!).keys();
  return { type, types: Object.fromEntries([...names].sort().map((name) => [name, definitions[name]!])) };
}

/** Why a handler cannot take every event of a publisher: one line for each place. Empty if it can. */
export function misfits(published: EventType, { takes, shardBy, only }: EventHandler): string[] {
  if (takes === undefined) return [];
  const { types } = published;
  const isFiltered = only !== undefined && fieldAt(published, shardBy!)?.every(isKey) === true;
  const type = isFiltered ? narrowed(published, shardBy!.split("."), only) : published.type;
  // A publisher that never sends any of the handler's keys is compatible, unless its keys have another type.
  const isWrongKey = (): boolean =>
    fieldAt(published, shardBy!)!.some(isText) !== fieldAt(takes, shardBy!)?.some(isText);
  if (type === undefined && !isWrongKey()) return [];
  return compareEventTypes({ type: type ?? published.type, types }, takes).filter(({ compatible }) => !compatible)
    .map(({ path, message }) => `${path.replace(/^event\./, "")}: ${message}`);
}

/** The events of a type whose field at `path` is one of `keys`; undefined if there are none. */
function narrowed({ type, types }: EventType, [name, ...rest]: string[], keys: readonly string[]): Type | undefined {
  const members = unionMembers(type, types).flatMap((member): Type[] => {
    if (name === undefined) return keys.flatMap((key) => literalOf(member, key) ?? []);
    const { properties } = member as ResolvedType & { kind: "object" };
    const field = narrowed({ type: properties[name]!.type, types }, rest, keys);
    return field === undefined ? [] : [{ ...member, properties: { ...properties, [name]: { type: field } } } as Type];
  });
  const distinct = [...new Map(members.map((member) => [JSON.stringify(member), member])).values()];
  return distinct.length > 1 ? { kind: "union", members: distinct } : distinct[0];
}

/**
 * Returns the literal type for the value of `type` whose text is the event key `key`; undefined if there is no such
 * value.
 */
function literalOf(type: ResolvedType, key: string): Type | undefined {
  if (type.kind.startsWith("bigint")) {
    return /^-?\d+$/.test(key) && admitsKey(type, BigInt(key)) ? { kind: "bigintLiteral", value: key } : undefined;
  }
  const value = isText(type) ? key : Number(key);
  const isValue = String(value) === key && (typeof value === "string" || Number.isFinite(value));
  return isValue && admitsKey(type, value) ? { kind: "literal", value } : undefined;
}

/** Why `shardBy`, `only` and `ranges` do not suit the type that a handler takes; undefined if they do. */
export function shardingProblem(
  { shardBy, only = [], ranges }: WrittenOptions,
  takes: EventType | undefined,
): OptionProblem | undefined {
  if (shardBy === undefined) return undefined;
  const refuse = (message: string, example = optionExample("shardBy")) => ({ option: "shardBy", message, example });
  if (takes === undefined) {
    return refuse("shardBy names a field of the event, and the method has no parameter", "(e: { id: string }) => ...");
  }
  const { types } = takes;
  const usable = fieldsOf(unionMembers(takes.type, types)).find((name) => fieldAt(takes, name)?.every(isKey));
  const example = usable === undefined ? undefined : `shardBy: ${JSON.stringify(usable)}`;
  const field = fieldAt(takes, shardBy);
  if (field === undefined) {
    const steps = shardBy.split(".");
    const around = steps.length === 1 ? unionMembers(takes.type, types) : fieldAt(takes, steps.slice(0, -1).join("."));
    const near = didYouMean(steps.at(-1)!, fieldsOf(around ?? []));
    return refuse(`shardBy: ${typeText(takes.type)} has no field ${shardBy}.${near}`, example);
  }
  const found = [...new Set(field.map((member) => typeText(member)))].join(" | ");
  if (!field.every(isKey)) {
    return refuse(`shardBy: expected a field of text, number or bigint, and ${shardBy} is ${found}`, example);
  }
  if (ranges !== undefined && field.some(isText)) {
    const message = `ranges: expected a field of number or bigint, and ${shardBy} is ${found}`;
    return { option: "ranges", message, example: `shardBy: "amount", ${optionExample("ranges")}` };
  }
  const never = only.find((value) => !field.some((member) => admitsKey(member, value)));
  if (never === undefined) return undefined;
  const message = `only: ${shardBy} is ${found}, and never ${
    typeof never === "string" ? JSON.stringify(never) : never
  }`;
  return { option: "only", message, example: field.some(isText) ? optionExample("only") : "only: [1, 2]" };
}

/** The types that a field may have; undefined if some events lack the field altogether. */
export function fieldAt({ type, types }: EventType, path: string): ResolvedType[] | undefined {
  let members = [...unionMembers(type, types)];
  for (const name of path.split(".")) {
    if (!fieldsOf(members).includes(name)) return undefined;
    members = members.flatMap((member) => {
      const property = (member as ResolvedType & { kind: "object" }).properties[name]!;
      return [...unionMembers(property.type, types), ...(property.optional ? [{ kind: "undefined" } as const] : [])];
    });
  }
  return members;
}

/** The fields that all of these types have. */
function fieldsOf(members: readonly ResolvedType[]): string[] {
  const lists = members.map((member) => member.kind === "object" ? Object.keys(member.properties) : []);
  return (lists[0] ?? []).filter((name) => lists.every((list) => list.includes(name)));
}

function isText(type: ResolvedType): boolean {
  return type.kind === "string" || (type.kind === "literal" && typeof type.value === "string");
}

/** Whether values of a type can be keys. */
export function isKey(type: ResolvedType): boolean {
  if (type.kind === "literal") return typeof type.value !== "boolean";
  return ["string", "number", "integer", "bigint", "bigintLiteral"].includes(type.kind);
}

/** Whether a type accepts a key. An integer is also accepted for a bigint. */
function admitsKey(type: ResolvedType, value: string | number | bigint): boolean {
  const isWidened = type.kind.startsWith("bigint") && Number.isInteger(value);
  return succeeds(() => compileCodec(type, {}, "").encode(isWidened ? BigInt(value) : value, new GrowableBuffer(64)));
}
