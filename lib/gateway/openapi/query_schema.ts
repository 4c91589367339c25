import type { JsonSchema, JsonSchemas } from "../../codegen/json_schema/mod.ts";
import { type Definitions, type ResolvedType, type Type, unionMembers } from "../../schema/mod.ts";

const CONTAINERS: ReadonlySet<Type["kind"]> = new Set(["array", "set", "tuple", "map", "object"]);

/**
 * The schema of a parameter in a query, as the gateway reads it. A list of single values repeats its name, which is OpenAPI's
 * default. Other lists and objects are JSON in a string: generators leave out a parameter that `content` declares.
 */
export function querySchema(type: Type, schemas: JsonSchemas): JsonSchema {
  const members = membersOf(type, schemas.types).filter(({ kind }) => kind !== "null" && kind !== "undefined");
  const words = members.filter(({ kind }) => !CONTAINERS.has(kind));
  if (words.length === members.length) return schemas.of(type);
  if (members.length === 1 && isListOfWords(members[0]!, schemas.types)) return schemas.of(members[0]!);
  const json = { type: "string", contentMediaType: "application/json", contentSchema: schemas.of(type) };
  if (words.length === 0) return json;
  const word = schemas.of({ kind: "union", members: words });
  // If the type allows any string, omit the JSON form, because the gateway then never parses the value as JSON.
  return words.some(({ kind }) => kind === "string") ? word : { anyOf: [word, json] };
}

function isListOfWords(type: ResolvedType, types: Definitions): boolean {
  return (type.kind === "array" || type.kind === "set") &&
    membersOf(type.items, types).every(({ kind }) => kind !== "unknown" && !CONTAINERS.has(kind));
}

function membersOf(type: Type, types: Definitions): readonly ResolvedType[] {
  return unionMembers({ kind: "union", members: [type] }, types);
}
