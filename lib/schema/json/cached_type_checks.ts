import { compileCheck } from "../codec/mod.ts";
import { type Definitions, partsOf, resolve, type Type } from "../types/mod.ts";

/** A cache with an entry for each type of a schema. Schema documents are immutable. */
class Memory<Known> {
  readonly #known = new WeakMap<Definitions, WeakMap<Type, Known>>();

  get(type: Type, definitions: Definitions, make: () => Known): Known {
    return this.#known.getOrInsertComputed(definitions, () => new WeakMap()).getOrInsertComputed(type, make);
  }
}

const checks = new Memory<(value: unknown) => boolean>();
const keyChecks = new Memory<(value: unknown) => boolean>();
const plain = new Memory<boolean>();

/** The values converted from JSON that their union has already accepted. */
const taken = new WeakSet<object>();

/**
 * Whether a union member accepts an object. Nested union values are skipped, since they were checked when they were
 * converted.
 */
export function takes(member: Type, value: object, definitions: Definitions): boolean {
  const isTaken = checks.get(member, definitions, () => {
    return compileCheck(member, definitions, { has: (part) => taken.has(part as object) });
  })(value);
  if (isTaken) taken.add(value);
  return isTaken;
}

/** Whether all keys of a Map are values of a type. */
export function takesKeys(type: Type, map: ReadonlyMap<unknown, unknown>, definitions: Definitions): boolean {
  const isKey = keyChecks.get(type, definitions, () => compileCheck(type, definitions, { has: () => false }));
  return map.keys().every(isKey);
}

/** Whether a type's values are their own JSON, and need no conversion. */
export function isPlainJson(type: Type, definitions: Definitions): boolean {
  return plain.get(type, definitions, () => {
    const reached = new Set<Type>([resolve(type, definitions)]);
    for (const part of reached) {
      if (CONVERTED.has(part.kind)) return false;
      for (const inner of partsOf(part)) reached.add(resolve(inner, definitions));
    }
    return true;
  });
}

const CONVERTED: ReadonlySet<Type["kind"]> = new Set(
  ["undefined", "number", "bigint", "bigintLiteral", "date", "bytes", "set", "map"] as const,
);
