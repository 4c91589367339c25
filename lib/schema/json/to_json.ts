import { type Definitions, itemTypeOf, propertyTypeOf, resolve, type ResolvedType, type Type } from "../types/mod.ts";
import { unionPlan } from "../unions/mod.ts";
import { isText, memberOfKeys } from "./map_forms.ts";

/** Converts a value of `type` to plain JSON data for `JSON.stringify`. */
export function toJson(value: unknown, type: Type, definitions: Definitions): unknown {
  return write(value, resolve(type, definitions), definitions);
}

function write(value: unknown, type: ResolvedType, definitions: Definitions): unknown {
  if (value === null || value === undefined) return null;
  switch (typeof value) {
    case "number":
      return writeNumber(value);
    case "bigint":
      return String(value);
    case "object":
      return writeObject(value, memberOf(value, type, definitions), definitions);
    default:
      return value;
  }
}

/** NaN and the infinities as strings; minus zero keeps its sign. */
function writeNumber(value: number): unknown {
  if (!Number.isFinite(value)) return String(value);
  return Object.is(value, -0) ? rawJson("-0") : value;
}

function writeObject(value: object, type: ResolvedType, definitions: Definitions): unknown {
  const inner = (item: unknown, itemType: Type | undefined): unknown =>
    write(item, itemType === undefined ? { kind: "unknown" } : resolve(itemType, definitions), definitions);
  if (value instanceof Date) return value.toISOString();
  if (value instanceof Uint8Array) return value.toBase64();
  if (value instanceof Map) {
    const keyType = type.kind === "map" ? type.key : undefined;
    const valueType = type.kind === "map" ? type.value : undefined;
    const pairs = [...value].map(([key, item]) => [inner(key, keyType), inner(item, valueType)] as const);
    const hasTextKeys = keyType === undefined
      ? [...value.keys()].every((key) => typeof key === "string")
      : isText(keyType, definitions);
    return hasTextKeys ? objectOf(pairs as [string, unknown][]) : pairs;
  }
  if (Array.isArray(value) || value instanceof Set) {
    return [...value].map((item, index) => inner(item, itemTypeOf(type, index)));
  }
  const written: [string, unknown][] = [];
  for (const [name, item] of Object.entries(value)) {
    if (item !== undefined) written.push([name, inner(item, propertyTypeOf(type, name))]);
  }
  return objectOf(written);
}

/** Returns the union member that an object belongs to, or the type itself if it is not a union. */
function memberOf(value: object, type: ResolvedType, definitions: Definitions): ResolvedType {
  if (type.kind !== "union") return type;
  const plan = unionPlan(type, definitions);
  const decision = Array.isArray(value) || value instanceof Set ? plan.lists : plan.maps;
  if (decision !== undefined) {
    // If several members accept the value, they produce the same JSON except for a Map's keys, so choose by the keys.
    const member = memberOfKeys(decision.chosen(decision.ofValue(value)), value, definitions);
    return member === undefined ? { kind: "unknown" } : resolve(member, definitions);
  }
  if (Array.isArray(value) || value instanceof Set) return plan.list ?? { kind: "unknown" };
  if (plan.objects === undefined) return plan.map ?? { kind: "unknown" };
  const { property, members } = plan.objects;
  const literal = (value as Record<string, unknown>)[property];
  return members.find(({ values }) => values.some((candidate) => candidate === literal))?.type ?? { kind: "unknown" };
}

/** An object that keeps `__proto__` as a key. */
function objectOf(entries: readonly (readonly [string, unknown])[]): Record<string, unknown> {
  const object: Record<string, unknown> = Object.create(null);
  for (const [key, value] of entries) object[key] = value;
  return object;
}

/** Wraps JSON text in a value that `JSON.stringify` outputs verbatim. */
function rawJson(text: string): unknown {
  return (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(text);
}
