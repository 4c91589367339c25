/** Seeded mutations of valid inputs, for tests of code that reads what another node or program has written. */
import { chooseSeeds, Random } from "../sim/mod.ts";

/** The limits of the integer formats and of `Date`, and numbers that are no counts. */
const NUMBERS = [
  ...[0, 1, 2, -1, 0.5, 1000, 1e6, 1e-300, 1e300, NaN, Infinity, -Infinity, Date.UTC(9998, 0), 1e14 - 1, 9e15],
  ...[8, 16, 31, 32, 48, 53].flatMap((bits) => [2 ** bits - 2, 2 ** bits - 1]),
];
const TEXTS = [
  ...["", " ", "__proto__", "constructor", ".", "..", "../x", "/", "a/b", "\\", "*", "=", ",", "-1", "%", "%2e%2e"],
  ...["\0", "\r\n", "\u001b[2J", "é", "\ud800", "9".repeat(20), ...[63, 115, 128, 300].map((n) => "x".repeat(n))],
];
const OTHER_TYPES: unknown[] = [undefined, null, true, 7, "text", [], [null], {}, { toString: 1 }];
const HEX_ID = /^(?:[0-9a-f]{8})+$/;

/** Calls `run` for the seeds 1 to `count`, or for the one that CELL_SEED names. An error names its seed. */
export async function forEachFixedSeed(count: number, run: (random: Random) => void | Promise<void>): Promise<void> {
  for (const seed of chooseSeeds(count, { CELL_SEEDS: String(count), ...process.env }, 1)) {
    try {
      await run(new Random(seed));
    } catch (error) {
      throw new Error(`with CELL_SEED=${seed}: ${error instanceof Error ? error.message : error}`, { cause: error });
    }
  }
}

/** Returns a copy in which a few bytes are changed, removed or repeated. */
export function mutateBytes(bytes: Uint8Array, random: Random): Uint8Array {
  const at = random.integer(0, Math.max(0, bytes.length - 1));
  const end = Math.min(bytes.length, at + random.pick([1, 2, 4, 8]));
  return Uint8Array.from(
    random.pick([
      () => Buffer.from(bytes).fill(random.integer(0, 255), at, Math.min(end, at + 1)),
      () => Buffer.from(bytes).fill(random.pick([0, 0x7f, 0xff]), at, end),
      () => Buffer.concat([bytes.subarray(0, at), bytes.subarray(random.pick([end, bytes.length]))]),
      () => Buffer.concat([bytes.subarray(0, end), bytes.subarray(at)]),
    ])(),
  );
}

/** Returns the text with an odd piece, or one of `pieces`, inserted or in the place of a part of it. */
export function mutateText(text: string, random: Random, pieces: readonly string[] = TEXTS): string {
  const at = random.integer(0, text.length);
  const piece = random.pick(random.pick([TEXTS, pieces]));
  return text.slice(0, at) + piece + text.slice(at + random.pick([0, 0, 1, 3, text.length]));
}

/** Returns a copy in which one to three fields have odd values of their own type, so that an encoder can write it. */
export function mutateValue<T>(value: T, random: Random): T {
  return mutateFields(value, random, (field) => oddValueLike(field, random)) as T;
}

/** Like `mutateValue`, but returns JSON. A field may also be absent or of another type, and the syntax may be broken. */
export function mutateJson(value: unknown, random: Random): string {
  if (random.withProbability(0.1)) return mutateText(JSON.stringify(value), random);
  const replace = (field: unknown): unknown =>
    random.withProbability(0.3) ? random.pick(OTHER_TYPES) : oddValueLike(field, random);
  return JSON.stringify(mutateFields(value, random, replace)) ?? "";
}

function mutateFields(value: unknown, random: Random, replace: (field: unknown) => unknown): unknown {
  const root = { value: structuredClone(value) };
  for (let left = random.integer(1, 3); left > 0; left--) {
    const [parent, key] = random.pick(fieldsOf(root));
    parent[key] = structuredClone(replace(parent[key]));
  }
  return root.value;
}

function fieldsOf(value: unknown): [parent: Record<string, unknown>, key: string][] {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return [];
  const parent = value as Record<string, unknown>;
  return Object.keys(parent).flatMap((key): ReturnType<typeof fieldsOf> => [[parent, key], ...fieldsOf(parent[key])]);
}

function oddValueLike(value: unknown, random: Random): unknown {
  if (typeof value === "number") return random.pick(NUMBERS);
  if (typeof value === "boolean") return !value;
  if (typeof value === "string") {
    if (HEX_ID.test(value)) return random.pick(["0", "1", "f"]).repeat(value.length);
    return random.withProbability(0.5) ? random.pick(TEXTS) : mutateText(value, random);
  }
  if (value instanceof Uint8Array) return mutateBytes(value, random);
  if (!Array.isArray(value)) return value;
  return random.pick([[], value.slice(1), value.toReversed(), Array(random.pick([2, 3, 9])).fill(value).flat()]);
}
