/** What the suite of the generated clients calls for streams, deadlines, errors and load. */
import { CellError, context, method } from "cell";
import type { u32, u8 } from "cell";

type State = "unseen" | "running" | "stopped";

const states = new Map<string, State>();

/** Adds two numbers. */
export const add = (a: number, b: number) => a + b;

/** How the call of `hang` or `endless` with this key is doing. */
export const state = method({ idempotent: true }, (key: string): State => states.get(key) ?? "unseen");

/** Answers only when the call is cancelled or its deadline passes. */
export async function hang(key: string): Promise<void> {
  const { signal } = context();
  states.set(key, "running");
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
  states.set(key, "stopped");
}

/** Fails with NOT_FOUND and this data. */
export function fail(message: string, data: unknown): void {
  throw new CellError("NOT_FOUND", message, { data });
}

/** So many bytes. */
export const blob = (length: u32): Uint8Array => new Uint8Array(length);

/** The numbers from 0 on, so many. With `thenFail` the stream ends with ABORTED. */
export function* count(length: u32, thenFail?: boolean): Generator<u32> {
  for (let number = 0; number < length; number++) yield number;
  if (thenFail) throw new CellError("ABORTED", "the stream broke");
}

/** Items of one byte, until the caller leaves. */
export function* endless(key: string): Generator<u8> {
  states.set(key, "running");
  try {
    while (true) yield 1;
  } finally {
    states.set(key, "stopped");
  }
}

/** The sum of the items, or of the first `limit`. */
export async function total(values: AsyncIterable<number>, limit?: u32): Promise<number> {
  let sum = 0;
  let taken = 0;
  for await (const value of values) {
    sum += value;
    if (++taken === limit) break;
  }
  return sum;
}

/** Each item behind the prefix, as soon as it has arrived. */
export async function* prefixed(prefix: string, values: AsyncIterable<string>): AsyncGenerator<string> {
  for await (const value of values) yield prefix + value;
}
