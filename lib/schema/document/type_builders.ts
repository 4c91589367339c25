import type { Type } from "../types/mod.ts";

type Fields = Readonly<Record<string, Type>>;

/** Returns the type of an object, for a schema that is written by hand. */
export function objectType(required: Fields, optional: Fields = {}): Type {
  const properties = Object.fromEntries([
    ...Object.entries(required).map(([name, type]) => [name, { type }]),
    ...Object.entries(optional).map(([name, type]) => [name, { type, optional: true }]),
  ]);
  return { kind: "object", properties };
}

/** Returns the union of objects that their field `kind` tells apart. */
export function kindsType(kinds: Readonly<Record<string, Fields>>): Type {
  const members = Object.entries(kinds).map(([value, rest]) =>
    objectType({ kind: { kind: "literal", value }, ...rest })
  );
  return { kind: "union", members };
}

/** Returns the union of a type and `null`. */
export function orNull(type: Type): Type {
  return { kind: "union", members: [type, { kind: "null" }] };
}
