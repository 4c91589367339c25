import type { JsonSchema } from "../../codegen/json_schema/mod.ts";

/**
 * Rewrites a union's `enum`s into forms that client generators accept. They support only strings and integers, and fail
 * if two values map to one identifier.
 */
export function withUsableEnums(union: JsonSchema): JsonSchema {
  const members = (union["anyOf"] as JsonSchema[] | undefined ?? [union]).flatMap(usableForms);
  return members.length === 1 ? members[0]! : { anyOf: members };
}

function usableForms(schema: JsonSchema): JsonSchema[] {
  const values = schema["enum"] as unknown[] | undefined;
  if (values === undefined || values.every(Number.isInteger)) return [schema];
  if (schema["type"] !== "string") return values.map((value) => ({ type: schema["type"], const: value }));
  const words = (values as string[]).map((value) => value.toUpperCase().match(/[\p{L}\p{N}]+/gu) ?? []);
  if (new Set(words.map((parts) => parts.join(""))).size === values.length) return [schema];
  return [{ ...schema, "x-enum-varnames": words.map((parts, index) => ["VALUE", index, ...parts].join("_")) }];
}
