import { expect, test } from "bun:test";
import { HOLD_MS, LineOrder, type NodeLine } from "./line_order.ts";
import { LogCursor } from "./log_cursor.ts";

function line(node: string, timeMs: number, text: string): NodeLine {
  return { node, instance: "web@1", time: new Date(timeMs), stream: "stdout", text };
}

const texts = (lines: readonly { text: string }[]): string[] => lines.map(({ text }) => text);

test("a line waits for an earlier one of a slower node", () => {
  const order = new LineOrder();
  order.add(line("ann", 20, "second"), 0);
  expect(order.take(HOLD_MS - 1)).toEqual([]);
  order.add(line("bob", 10, "first"), HOLD_MS - 1);
  order.add(line("bob", 30, "third"), HOLD_MS - 1);
  expect(texts(order.take(HOLD_MS))).toEqual(["first", "second"]);
  expect(texts(order.take())).toEqual(["third"]);
});

test("the lines of an instance keep their order when its clock goes back", () => {
  const order = new LineOrder();
  for (const one of [line("ann", 20, "a"), line("ann", 5, "b"), line("bob", 10, "c")]) order.add(one);
  expect(texts(order.take())).toEqual(["c", "a", "b"]);
});

test("a stream that goes on within a millisecond neither repeats nor loses a line", async () => {
  const log = [line("ann", 1, "a"), line("ann", 2, "b"), line("ann", 2, "c"), line("ann", 3, "d")];
  const cursor = new LogCursor(0);
  await Array.fromAsync(cursor.unread(log.slice(0, 2)));
  expect(cursor.sinceMs).toBe(2);
  expect(texts(await Array.fromAsync(cursor.unread(log.slice(1))))).toEqual(["c", "d"]);
});
