import { expect, test } from "bun:test";
import { HandlerBook, jobsFor, LOCAL, type Party } from "./mod.ts";

function book(): HandlerBook {
  return new HandlerBook([], ({ events }) => JSON.parse(events));
}

function party(service: string, sinceMs = 0, retries = 5): Party {
  return { service, sinceMs, events: JSON.stringify({ take: { on: "found", retries } }) };
}

function exchange(asker: HandlerBook, askerId: string, other: HandlerBook, otherId: string): void {
  const news = asker.news(askerId);
  other.learnOfAsker(otherId, askerId, news);
  asker.learn(askerId, otherId, other.news(otherId, news));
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
  a.learn("a", "b", late);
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

test("a candidate's options wait for its promotion, and an event is kept if any release wants it", () => {
  const release = (sinceMs: number, only: string[], isCandidate: boolean): Party => {
    const take = { on: "found", shardBy: "key", only, retries: sinceMs };
    return { service: "s", sinceMs, isCandidate, events: JSON.stringify({ take }) };
  };
  const one = book();
  const kept = () => ["a", "b", "c", "d"].filter((key) => jobsFor(one, "found", () => ({ key })).length > 0);
  one.declare([release(1, ["a", "b"], false), release(2, ["a", "c"], true)], 1);
  expect([one.handler("found s.take")!.options.retries, kept()]).toEqual([1, ["a", "b", "c"]]);
  one.declare([release(2, ["a", "c"], false)], 1);
  expect([one.handler("found s.take")!.options.retries, kept()]).toEqual([2, ["a", "c"]]);
});

test.each([5000, 2 ** 52, Number.MAX_SAFE_INTEGER])("a false word of version %d on a node does not last", (version) => {
  const [a, b] = [book(), book()];
  const askDue = (): void => {
    for (const node of b.beginExchanges([{ id: "a", startedAtMs: 1 }], 0)) {
      exchange(b, "b", a, node);
      b.onExchanged(node, true, 0);
    }
  };
  a.declare([party("s")], 1000);
  askDue();
  const wrong = { versions: [{ node: "a", version }], declarations: [{ node: "a", version, parties: [] }] };
  b.learnOfAsker("b", "c", wrong);
  expect(b.handlers()).toHaveLength(1);
  b.learn("b", "c", wrong);
  askDue();
  expect(b.handlers()).toHaveLength(1);

  a.learn("a", "c", wrong);
  a.declare([party("next")], 1001);
  exchange(a, "a", b, "b");
  expect([Number.isSafeInteger(a.own.version), b.handlers()[0]!.service]).toEqual([true, "next"]);
});
