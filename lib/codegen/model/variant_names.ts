import type { ResolvedType } from "../../schema/mod.ts";
import type { Literal } from "./intermediate_model.ts";
import type { Member } from "./union_decision_table.ts";

/** Returns the value of a literal type, or undefined for other types. */
export function literalOf(type: ResolvedType): Literal | undefined {
  return type.kind === "literal" ? type.value : type.kind === "bigintLiteral" ? BigInt(type.value) : undefined;
}

/** Spells a literal in words for use in an identifier: `minus 2 point 5`. */
export function literalName(value: Literal): string {
  return typeof value === "string" ? value : String(value).replaceAll("-", " minus ").replace(".", " point ").trim();
}

/** Returns a unique name for each member of a union. `sourceName` gives a type's name in the source. */
export function variantNames(
  members: readonly Member[],
  tagProperty: string | undefined,
  sourceName: (type: ResolvedType) => string | undefined,
): string[] {
  const declarers = new Map<string, number>();
  for (const { type } of members) {
    for (const name of requiredProperties(type)) declarers.set(name, (declarers.get(name) ?? 0) + 1);
  }
  const counts = new Map<string, number>();
  return members.map(({ type, tag }) => {
    const literal = literalOf(type);
    const own = requiredProperties(type).find((name) => declarers.get(name) === 1);
    const name = literal !== undefined
      ? literalName(literal)
      : tag !== undefined
      ? tagName(tagProperty!, tag)
      : sourceName(type) ?? own ?? kindName(type);
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return count === 1 ? name : `${name} ${count}`;
  });
}

function tagName(property: string, tag: Literal): string {
  if (typeof tag === "string") return tag;
  return typeof tag === "boolean" ? `${tag ? "" : "not "}${property}` : `${property} ${literalName(tag)}`;
}

/** Returns the required properties that are not null, so that `{ data: Row; error: null }` is named after `data`. */
function requiredProperties(type: ResolvedType): string[] {
  if (type.kind !== "object") return [];
  return Object.entries(type.properties).flatMap(([name, { optional, type }]) =>
    optional || type.kind === "null" ? [] : [name]
  );
}

function kindName(type: ResolvedType): string {
  if (type.kind === "array") return "list";
  if (type.kind === "object" && type.index !== undefined) return "map";
  return "format" in type ? type.format ?? type.kind : type.kind;
}
