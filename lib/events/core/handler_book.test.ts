import { expect, test } from "bun:test";
import { HandlerBook, LOCAL, type Party } from "./mod.ts";

function book(): HandlerBook {
  return new HandlerBook([], ({ events }) => JSON.parse(events));
}

function party(service: string, sinceMs = 0, retries = 5): Party {
  return { service, sinceMs, events: JSON.stringify({ take: { on: "found", retries } }) };
}

function exchange(asker: HandlerBook, askerId: string, other: HandlerBook, otherId: string): void {
  const news = asker.news(askerId);
  other.learn(otherId, news);
  asker.learn(askerId, other.news(otherId, news));
}

test("a node learns the handlers of a node that is down from a third, and forgets them with the member", () => {
  const [a, b, c] = [book(), book(), book()];
  a.declare([party("s")], 1);
  exchange(a, "a", b, "b");
  exchange(c, "c", b, "b");
  expect(c.handlersOf("found")).toMatchObject([{ id: "found s.take", nodes: ["a"] }]);
  c.keepOnly(new Set(["b"]));
  expect(c.handlersOf("found")).toEqual([]);
});

test("the options of the newest release hold, and late news changes nothing", () => {
  const [a, b] = [book(), book()];
  b.declare([party("s", 10, 1)], 1);
  const late = b.news("b");
  a.declare([party("s", 20, 2)], 1);
  b.declare([party("s", 30, 3)], 1);
  exchange(a, "a", b, "b");
  a.learn("a", late);
  expect(a.handler("found s.take")).toMatchObject({ options: { retries: 3 }, nodes: [LOCAL, "b"] });
});

test("a node whose clock and disk have gone back is still believed", () => {
  const [before, restored, other] = [book(), book(), book()];
  before.declare([party("old")], 5000);
  exchange(before, "a", other, "b");
  restored.declare([party("new")], 1000);
  exchange(restored, "a", other, "b");
  exchange(restored, "a", other, "b");
  for (const one of [restored, other]) expect(one.handlers().map(({ service }) => service)).toEqual(["new"]);
});

test("an exchange is due after a change, after a member's start, and some time after a failure", () => {
  const one = book();
  const begun = (startedAtMs: number, nowMs: number, hasSucceeded = true): boolean => {
    const nodes = one.beginExchanges([{ id: "b", startedAtMs }], nowMs);
    for (const node of nodes) one.onExchanged(node, hasSucceeded, nowMs);
    return nodes.length > 0;
  };
  expect([begun(1, 0), begun(1, 1e9), begun(2, 0, false), begun(2, 100), begun(2, 300), begun(2, 1e9)])
    .toEqual([true, false, true, false, true, false]);
  one.declare([party("s")], 1);
  expect(begun(2, 0)).toBe(true);
});
