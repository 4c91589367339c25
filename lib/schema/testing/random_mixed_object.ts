import { randomValue } from "../random/random_value.ts";
import type { Definitions, Type } from "../types/schema.ts";

/** An object with the properties of two values of a type, for tests; undefined if one of them is no plain object. */
export function randomMixedObject(type: Type, definitions: Definitions, random: () => number): object | undefined {
  const one = randomValue(type, definitions, random);
  const other = randomValue(type, definitions, random);
  return isPlain(one) && isPlain(other) ? { ...one, ...other } : undefined;
}

function isPlain(value: unknown): value is object {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}
