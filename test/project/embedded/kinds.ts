/** A service with every type that an embedded client holds. It compares what comes back with what it gave out. */
import { CellError, context } from "cell";
import type { f32, i16, i32, i64, i8, u16, u32, u64, u8 } from "cell";

/** @maxLength 4 */
type Label = string;
type Color = "red" | "green" | 7;
type Code = "CANCELLED" | "NOT_FOUND" | "FAILED_PRECONDITION" | "DATA_LOSS" | "UNAUTHENTICATED";
type Command = { note: Label; kind: "label" } | { note: string; kind: "say" } | { kind: "reboot" };

interface All {
  flag: boolean;
  small: [i8, u8, i16, u16, i32, u32];
  wide: [i64, u64, bigint];
  single: f32;
  /** @maxItems 12 */
  numbers: number[];
  text: string;
  label: Label;
  blobs: Uint8Array[];
  dates: Date[];
  colors: Set<Color>;
  commands: Command[];
  mixed: (string | number | null | { a: u8 } | { a: u8; b: u8 })[];
  byName: Record<string, u8>;
  byNumber: Map<u8, Label>;
  gaps: [u8, (u8 | undefined)?, u8?];
  maybe?: u8;
  either?: u8 | null;
  unset: u8 | undefined;
  version: 2;
  'odd "name"': Record<never, never>;
}

const FULL: All = {
  flag: true,
  small: [-128, 255, -32768, 65535, -(2 ** 31), 2 ** 32 - 1],
  wide: [-(2n ** 63n), 2n ** 64n - 1n, 2n ** 63n - 1n],
  single: Math.fround(21.3),
  numbers: [0.1, -0, 0, 1e23, 5e-324, Number.MAX_VALUE, 2 ** 53, -1 / 3, NaN, Infinity, -Infinity, 100],
  text: 'größe 🦑 "\\/\r\nHost: x\t\u0001\u001f\u007f\u2028\u202e',
  label: "名前名前",
  blobs: [0, 1, 2, 3, 64].map((length) => Uint8Array.from({ length }, (_, at) => 255 - at * 3)),
  dates: [1709210096789, 0, -1, 8.64e15, -8.64e15, 951782400000].map((ms) => new Date(ms)),
  colors: new Set(["green", 7, "red"]),
  commands: [{ note: "longer than any label", kind: "say" }, { kind: "reboot" }, { note: "a", kind: "label" }],
  mixed: ["NaN", 1.5, null, { a: 1 }, { a: 1, b: 2 }],
  byName: { "a": 1, 'b"': 2 },
  byNumber: new Map([[3, "c"]]),
  gaps: [1, undefined, 3],
  maybe: 0,
  either: null,
  unset: 5,
  version: 2,
  'odd "name"': {},
};
const { maybe: _maybe, either: _either, ...REQUIRED } = FULL;
const SPARSE: All = {
  ...REQUIRED,
  numbers: [],
  text: "",
  byName: {},
  byNumber: new Map(),
  gaps: [1],
  unset: undefined,
};

export const sample = (isFull: boolean): All => isFull ? FULL : SPARSE;
export const matches = (isFull: boolean, value: All): boolean => Bun.deepEquals(value, sample(isFull));
export const repeat = (text: string, count?: u32): string => text.repeat(count ?? 1);
export const sum = (...terms: number[]): number => terms.reduce((total, term) => total + term, 0);
export const count = (items: u8[]): u8[] => Array.from({ length: items[0]! }, (_, at) => at);
export const half = (value?: u8): u8 | undefined => value === undefined ? undefined : value / 2;
export function nothing(): void {}

export function fail(code: Code, length: u32): void {
  throw new CellError(code, "é".repeat(length));
}

/** Its items look like the failure of a stream in JSON lines. */
export async function* items(fails: boolean): AsyncGenerator<{ error: string }> {
  yield { error: "first" };
  yield { error: "x".repeat(fails ? 5000 : 200_000) };
  yield { error: "third" };
  if (fails) throw new CellError("ABORTED", "stopped");
}

export async function* silence(): AsyncGenerator<u8> {
  const { signal } = context();
  yield 1;
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
}
