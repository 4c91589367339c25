import { expect, test } from "bun:test";
import { MINUTE, Notifier } from "../../base/mod.ts";
import { BlockingQueries, REMEMBERED_MAX } from "./blocking_queries.ts";

const HELD_MAX = 100;

/** Answers whose bodies are the values of a map. */
function catalog() {
  const changed = new Notifier();
  const stopping = new AbortController();
  const bodies = new Map<string, string>();
  const queries = new BlockingQueries(changed, stopping.signal, HELD_MAX);
  const counts = { rendered: 0 };
  const render = (key: string) => () => (counts.rendered++, bodies.get(key) ?? "[]");
  return {
    queries,
    counts,
    read: (key: string) => queries.read(key, render(key)),
    next: (key: string, index: number, waitMs = MINUTE, signal = new AbortController().signal) =>
      queries.next(key, render(key), { index, waitMs, signal }),
    set(key: string, body: string): void {
      bodies.set(key, body);
      changed.notify();
    },
    [Symbol.dispose]: () => stopping.abort(),
  };
}

test("a change wakes the clients of its answer with a higher index, and no others", async () => {
  using all = catalog();
  const hello = all.read("hello");
  const shop = all.read("shop");
  const forHello = all.next("hello", hello.index);
  const forShop = all.next("shop", shop.index);
  all.set("hello", "[1]");
  const answer = (await forHello)!;
  expect(answer.body).toBe("[1]");
  expect(answer.index).toBeGreaterThan(hello.index);
  expect([all.queries.held, Bun.peek.status(forShop)]).toEqual([1, "pending"]);
  expect(all.read("shop")).toEqual(shop);
});

test("another index, lower or higher, is answered at once", async () => {
  using all = catalog();
  const answer = all.read("hello");
  expect([await all.next("hello", 1), await all.next("hello", answer.index + 1)]).toEqual([answer, answer]);
});

test("a change between two requests is not missed", async () => {
  using all = catalog();
  const { index } = all.read("hello");
  all.set("hello", "[1]");
  expect((await all.next("hello", index))!.body).toBe("[1]");
});

test("the end of the wait, and the gateway's end, give the same answer again", async () => {
  const all = catalog();
  const answer = all.read("hello");
  expect(await all.next("hello", answer.index, 1)).toEqual(answer);
  const held = all.next("hello", answer.index);
  all[Symbol.dispose]();
  expect([await held, await all.next("hello", answer.index)]).toEqual([answer, answer]);
});

test("a client that leaves frees its place", async () => {
  using all = catalog();
  const leaving = new AbortController();
  const held = all.next("hello", all.read("hello").index, MINUTE, leaving.signal);
  leaving.abort();
  expect([await held, all.queries.held]).toEqual([undefined, 0]);
});

test("held requests are bounded, and a change renders their answer once", async () => {
  using all = catalog();
  const { index } = all.read("hello");
  const held = Array.from({ length: HELD_MAX }, () => all.next("hello", index));
  expect(await all.next("hello", index).catch((error: unknown) => error)).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  expect((await all.next("hello", 1))!.index).toBe(index);
  all.counts.rendered = 0;
  all.set("hello", "[1]");
  expect(new Set(await Promise.all(held)).size).toBe(1);
  expect(all.counts.rendered).toBe(1);
});

test("an answer that was forgotten gets a higher index, and one that is awaited is not forgotten", () => {
  using all = catalog();
  const hello = all.read("hello");
  const shop = all.read("shop");
  void all.next("shop", shop.index);
  for (let count = 0; count < REMEMBERED_MAX; count++) all.read(`other-${count}`);
  expect(all.read("hello").index).toBeGreaterThan(hello.index);
  expect(all.read("shop")).toEqual(shop);
});
