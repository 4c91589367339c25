import { compileCheck } from "../codec/mod.ts";
import { type Definitions, partsOf, resolve, type Type } from "../types/mod.ts";

/** What is known of each type of a schema. Documents do not change once they are made. */
class Memory<Known> {
  readonly #known = new WeakMap<Definitions, WeakMap<Type, Known>>();

  get(type: Type, definitions: Definitions, make: () => Known): Known {
    let types = this.#known.get(definitions);
    if (types === undefined) this.#known.set(definitions, types = new WeakMap());
    let known = types.get(type);
    if (known === undefined) types.set(type, known = make());
    return known;
  }
}

const checks = new Memory<(value: unknown) => boolean>();
const keyChecks = new Memory<(value: unknown) => boolean>();
const plain = new Memory<boolean>();

/** Values that were made from JSON and that their union takes. */
const taken = new WeakSet<object>();

/** Whether a member of a union takes an object. What it holds of other unions was looked at when that was made. */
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

/** Whether JSON of a type is the value itself. */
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
