import { expect, test } from "bun:test";
import { HandlerRegistry, jobsFor, LOCAL, type Party, type Placement } from "./mod.ts";

function registry(): HandlerRegistry {
  return new HandlerRegistry([], ({ events }) => JSON.parse(events));
}

function party(service: string, sinceMs = 0, retries = 5): Party {
  return { service, sinceMs, events: JSON.stringify({ take: { on: "found", retries } }) };
}

function exchange(requester: HandlerRegistry, requesterId: string, other: HandlerRegistry, otherId: string): void {
  const message = requester.syncMessage(requesterId);
  other.learnFromRequester(otherId, requesterId, message);
  requester.learn(requesterId, otherId, other.syncMessage(otherId, message));
}

test("a node learns the handlers of a node that is down from a third, and forgets them with the member", () => {
  const a = registry();
  const b = registry();
  const c = registry();
  a.declare([party("s")], 1);
  exchange(a, "a", b, "b");
  exchange(c, "c", b, "b");
  expect(c.handlersOf("found")).toMatchObject([{ id: "found s.take", nodes: ["a"] }]);
  c.keepOnly(new Set(["b"]));
  expect(c.handlersOf("found")).toEqual([]);
});

test("the options of the newest release hold, and a late sync message changes nothing", () => {
  const a = registry();
  const b = registry();
  b.declare([party("s", 10, 1)], 1);
  const late = b.syncMessage("b");
  a.declare([party("s", 20, 2)], 1);
  b.declare([party("s", 30, 3)], 1);
  exchange(a, "a", b, "b");
  a.learn("a", "b", late);
  expect(a.handler("found s.take")).toMatchObject({ options: { retries: 3 }, nodes: [LOCAL, "b"] });
});

test("a node whose clock and disk have gone back is still believed", () => {
  const before = registry();
  const restored = registry();
  const other = registry();
  before.declare([party("old")], 5000);
  exchange(before, "a", other, "b");
  restored.declare([party("new")], 1000);
  exchange(restored, "a", other, "b");
  exchange(restored, "a", other, "b");
  for (const one of [restored, other]) expect(one.handlers().map(({ service }) => service)).toEqual(["new"]);
});

test("an exchange is due after a change, after a member's start, and some time after a failure", () => {
  const one = registry();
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
  const one = registry();
  const kept = () => ["a", "b", "c", "d"].filter((key) => jobsFor(one, "found", () => ({ key })).length > 0);
  one.declare([release(1, ["a", "b"], false), release(2, ["a", "c"], true)], 1);
  expect([one.handler("found s.take")!.options.retries, kept()]).toEqual([1, ["a", "b", "c"]]);
  one.declare([release(2, ["a", "c"], false)], 1);
  expect([one.handler("found s.take")!.options.retries, kept()]).toEqual([2, ["a", "c"]]);
});

test.each([5000, 2 ** 52, Number.MAX_SAFE_INTEGER])(
  "a false declaration of version %d about a node does not last",
  (version) => {
    const a = registry();
    const b = registry();
    const askDue = (): void => {
      for (const node of b.beginExchanges([{ id: "a", startedAtMs: 1 }], 0)) {
        exchange(b, "b", a, node);
        b.onExchanged(node, true, 0);
      }
    };
    a.declare([party("s")], 1000);
    askDue();
    const wrong = { versions: [{ node: "a", version }], declarations: [{ node: "a", version, parties: [] }] };
    b.learnFromRequester("b", "c", wrong);
    expect(b.handlers()).toHaveLength(1);
    b.learn("b", "c", wrong);
    askDue();
    expect(b.handlers()).toHaveLength(1);

    a.learn("a", "c", wrong);
    a.declare([party("next")], 1001);
    exchange(a, "a", b, "b");
    expect([Number.isSafeInteger(a.own.version), b.handlers()[0]!.service]).toEqual([true, "next"]);
  },
);

test("a newer release on another node sets a handler's retries, keys and needs, and does not narrow its only", () => {
  const release = (sinceMs: number, options: object): Party => {
    return { service: "s", sinceMs, events: JSON.stringify({ take: { on: "found", ...options } }) };
  };
  const own = registry();
  const other = registry();
  const newer = { retries: 0, shardBy: "account", needs: { cpu: 2 }, only: ["none"] };
  own.declare([release(1, { retries: 5, shardBy: "key", only: ["a", "b"] })], 1);
  other.declare([release(2, newer)], 1);
  exchange(other, "b", own, "a");
  expect(own.handler("found s.take")!.options).toMatchObject(newer);
  const jobs = ["a", "b", "c"].map((key) => jobsFor(own, "found", () => ({ key, account: "x" })).length);
  expect(jobs).toEqual([1, 1, 0]);
});

test("a kept service keeps its handlers while no member has it, also across a restart", () => {
  const a = registry();
  const b = registry();
  a.declare([party("s")], 1);
  exchange(a, "a", b, "b");
  b.keepOnly(new Set());
  b.keepUnplaced(() => "placed");
  expect(b.handlersOf("found")).toEqual([]);
  b.keepUnplaced(() => "unplaced");
  b.keepUnplaced(() => "placed");
  const restarted = new HandlerRegistry(b.stored, ({ events }) => JSON.parse(events));
  expect(restarted.handlersOf("found")).toMatchObject([{ id: "found s.take", nodes: [] }]);
  expect(restarted.syncMessage("b").versions).toEqual([]);

  restarted.declare([party("s", 10, 1)], 1);
  expect(restarted.handlersOf("found")).toMatchObject([{ nodes: [LOCAL], variants: [{ options: { retries: 1 } }] }]);
});

test.each(["running", "not kept"] as const)(
  "a service that is %s and declares nothing has no handlers",
  (placement) => {
    const a = registry();
    a.declare([party("s")], 1);
    a.declare([], 2);
    a.keepUnplaced(() => "unplaced");
    a.keepUnplaced(() => placement);
    expect(a.handlersOf("found")).toEqual([]);
  },
);

test("a node asks a requester back that knows a newer declaration of a third node", () => {
  const old = registry();
  const next = registry();
  const publisher = registry();
  const members = [{ id: "old", startedAtMs: 0 }];
  publisher.beginExchanges(members, 0);
  publisher.onExchanged("old", true, 0);
  exchange(old, "old", publisher, "publisher");
  expect(publisher.beginExchanges(members, 1)).toEqual([]);
  next.declare([party("s")], 1);
  exchange(next, "next", old, "old");
  exchange(old, "old", publisher, "publisher");
  expect(publisher.beginExchanges(members, 2)).toEqual(["old"]);
});

test("a withdrawal waits for the declaration of the node that took the service over", () => {
  const old = registry();
  const next = registry();
  const publisher = registry();
  old.declare([party("s")], 1);
  exchange(old, "old", publisher, "publisher");
  next.declare([party("s")], 1);
  exchange(next, "next", old, "old");
  old.declare([party("added")], 2);
  exchange(old, "old", publisher, "publisher");
  expect(publisher.handlersOf("found").map(({ service }) => service)).toEqual(["added", "s"]);
  exchange(publisher, "publisher", old, "old");
  expect(publisher.handler("found s.take")!.nodes).toEqual(["next"]);
});

test("a withdrawal holds at once if the requester knows nothing else that is new", () => {
  const old = registry();
  const publisher = registry();
  for (const parties of [[party("s")], []]) {
    old.declare(parties, 1);
    exchange(old, "old", publisher, "publisher");
  }
  expect(publisher.handlers()).toEqual([]);
});

test("a kept service keeps its handlers for as long as it keeps its package, wherever it runs", () => {
  const old = registry();
  const publisher = registry();
  const placementWith = (current: string) => (_service: string, packages: readonly string[]): Placement =>
    packages.includes(current) ? "unchanged" : "running";
  for (const parties of [[{ ...party("s"), package: "first" }], []]) {
    old.declare(parties, 1);
    exchange(old, "old", publisher, "publisher");
  }
  publisher.keepUnplaced(placementWith("first"));
  expect(publisher.handlersOf("found")).toMatchObject([{ id: "found s.take", nodes: [] }]);
  publisher.keepUnplaced(placementWith("without handlers"));
  expect(publisher.handlers()).toEqual([]);
});

test("an exchange is due with a member that is back from a partition", () => {
  const one = registry();
  const members = [{ id: "b", startedAtMs: 1 }];
  one.beginExchanges(members, 0);
  one.onExchanged("b", true, 0);
  one.beginExchanges([], 1);
  expect(one.beginExchanges(members, 2)).toEqual(["b"]);
});
