/** A service with a method of each shape that the gateway has to carry. */
export const SHOP = `
/** A small shop. */
import { CellError, context, method, type i32, type u8 } from "cell";

/** One line of an order. */
export interface Line {
  /**
   * The article.
   * @pattern ^[a-z]+$
   * @maxLength 8
   */
  sku: string;
  /** @minimum 1 @maximum 99 @default 1 */
  count?: u8;
}
export interface Order {
  /** @minItems 1 */
  lines: Line[];
  speed: "slow" | "fast";
  note?: string | null;
}
export interface Tree { name: string; children: Tree[] }

/** Greets a person. In English. */
export const greet = method({ idempotent: true }, async ({ name }: { name: string }) => ({ greeting: "Hello, " + name + "!" }));
export const add = method({ idempotent: true }, async (a: i32, b: i32) => a + b);
export const longest = method({ idempotent: true }, async (words: string[]) => Math.max(0, ...words.map((word) => word.length)));
export const size = method({ idempotent: true }, async (data: Uint8Array) => data.length);
export async function order(order: Order): Promise<Order> { return order; }
export async function tree(tree: Tree): Promise<Tree> { return tree; }
export async function kinds(value: { at: Date; big: bigint; data: Uint8Array; set: Set<string>; map: Map<number, string> }) { return value; }
export async function repeat(text: string, times: u8 = 2) { return text.repeat(times); }
/** @deprecated Nothing is left to clear. */
export async function clear(): Promise<void> {}
export async function who() { return { service: context().caller.service, trace: context().trace }; }
export async function fail(code: string): Promise<string> { throw new CellError(code as never, "as asked", { data: { n: 1n } }); }

const running = new Set<string>();
export async function isRunning(id: string) { return running.has(id); }
export async function hang(id: string): Promise<void> {
  const { signal } = context();
  running.add(id);
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
  running.delete(id);
}
export async function* ticks(count: u8) { for (let n = 1; n <= count; n++) yield { n }; }
export async function* broken(count: u8) { yield* ticks(count); throw new CellError("ABORTED", "out of stock"); }
export async function* endless(id: string) { const waiting = hang(id); yield "first"; await waiting; }
let flooded = 0;
export async function* flood() { for (;;) { flooded++; yield "x".repeat(65536); } }
export async function floodedItems() { return flooded; }
let wholeSums = 0;
export async function sum(values: AsyncIterable<i32>, id = "") {
  let total = 0;
  running.add(id);
  try { for await (const value of values) total += value; } finally { running.delete(id); }
  wholeSums++;
  return total;
}
export async function sums() { return wholeSums; }
export async function* scaled(factor: i32, values: AsyncIterable<i32>) { for await (const value of values) yield factor * value; }
`;
