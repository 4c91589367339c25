import { expect, test } from "bun:test";
import { Notifier } from "./notifier.ts";

test("who has seen fewer rings does not wait, who has seen all waits for the next", async () => {
  const notifier = new Notifier();
  const seen = notifier.count;
  notifier.notify();
  await notifier.after(seen);
  let isOver = false;
  const waiting = notifier.after(notifier.count).then(() => isOver = true);
  await Promise.resolve();
  expect(isOver).toBe(false);
  notifier.notify();
  await waiting;
  expect(isOver).toBe(true);
});

test("waiting ends with its signal", async () => {
  const notifier = new Notifier();
  const abort = new AbortController();
  const waiting = notifier.after(notifier.count, abort.signal);
  abort.abort();
  await waiting;
  await notifier.after(notifier.count, abort.signal);
  expect(notifier.count).toBe(0);
});

test("a waiter that gives up leaves nothing in a notifier that never notifies", async () => {
  const notifier = new Notifier();
  const abort = new AbortController();
  const all = Array.from({ length: 1000 }, () => notifier.after(notifier.count, abort.signal));
  expect(notifier.waiting).toBe(1000);
  abort.abort();
  await Promise.all(all);
  expect(notifier.waiting).toBe(0);
});

test("waiting ends after its time", async () => {
  const notifier = new Notifier();
  await notifier.after(notifier.count, undefined, 1);
  expect([notifier.count, notifier.waiting]).toEqual([0, 0]);
});
