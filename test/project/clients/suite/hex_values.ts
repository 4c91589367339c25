import { GrowableBuffer, seededRandom } from "../../../../lib/base/mod.ts";
import { compileCodec, type Definitions, randomValue, type Type } from "../../../../lib/schema/mod.ts";

const UNKNOWN: Type = { kind: "unknown" };

/** A value as MessagePack in hex, written by the server's own codec. */
export function hex(value: unknown, type: Type = UNKNOWN, types: Definitions = {}): string {
  const writer = new GrowableBuffer();
  compileCodec(type, types, "value").encode(value, writer);
  return writer.bytes.subarray(0, writer.length).toHex();
}

/** The value of MessagePack in hex. */
export function unhex(text: unknown, type: Type = UNKNOWN, types: Definitions = {}): unknown {
  const bytes = Uint8Array.fromHex(text as string);
  return compileCodec(type, types, "value").decode(bytes, 0, bytes.length);
}

/** The field `args` or `items` of a command. Undefined is an absent argument. */
export function list(...values: unknown[]): string {
  return values.map((value) => value === undefined ? "-" : hex(value)).join(",");
}

/** Random values of a type that every language can hold. */
export function samples(type: Type, types: Definitions, count: number): unknown[] {
  const random = seededRandom(count);
  if (type.kind === "unknown") return [null, { list: [1, 2.5, "x", true], at: new Date(1), raw: new Uint8Array(2) }];
  return Array.from({ length: count }, () => portable(randomValue(type, types, random)));
}

const YEAR_1_MS = -62_135_596_800_000;
const YEAR_10000_MS = 253_402_300_800_000;

/** Python's dates have years from 1 to 9999, and few languages find the key NaN again. */
function portable(value: unknown): unknown {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (value instanceof Date) return new Date(Math.min(Math.max(value.getTime(), YEAR_1_MS), YEAR_10000_MS - 1));
  if (Array.isArray(value)) return value.map(portable);
  if (value instanceof Set) return new Set([...value].map(portable));
  if (value instanceof Map) {
    return new Map([...value].filter(([key]) => !Number.isNaN(key)).map(([key, part]) => [key, portable(part)]));
  }
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, portable(part)]));
}
