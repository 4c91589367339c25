import { expect, test } from "bun:test";
import { ChangeNotifier } from "./change_notifier.ts";

test("who follows one service hears of it and of what concerns all, and not of others", () => {
  const changes = new ChangeNotifier();
  using hello = changes.follow("hello");
  using all = changes.follow(undefined);
  changes.notify("other");
  expect([hello.notifier.count, all.notifier.count]).toEqual([0, 1]);
  changes.notify("hello");
  changes.notify();
  expect([hello.notifier.count, all.notifier.count]).toEqual([2, 3]);
});

test("who follows what a node has hears of its change, each once, and who follows everything", () => {
  const changes = new ChangeNotifier();
  using hello = changes.follow("hello");
  using other = changes.follow("other");
  using all = changes.follow(undefined);
  changes.notifyEach(["hello", "nobody's"]);
  changes.notifyEach([]);
  expect([hello.notifier.count, other.notifier.count, all.notifier.count]).toEqual([1, 0, 2]);
});

test("a service that nobody follows any more takes no room", () => {
  const changes = new ChangeNotifier();
  const both = [changes.follow("hello"), changes.follow("hello")];
  expect(both[0]!.notifier).toBe(both[1]!.notifier);
  both[0]![Symbol.dispose]();
  both[0]![Symbol.dispose]();
  expect(changes.size).toBe(1);
  both[1]![Symbol.dispose]();
  expect(changes.size).toBe(0);
});
