import { expect, test } from "bun:test";
import { eachWithSeededRandom, rejection, thrownBy } from "../../base/testing/mod.ts";
import { currentCall } from "../mod.ts";
import { until } from "../../../test/harness/until.ts";
import { FAILURES_TO_OPEN } from "./core/circuit_breaker.ts";
import { SUBSET_DEFAULT } from "./core/subset.ts";
import { ServiceClient } from "./service_client.ts";
import { tally, TestFleet } from "./testing/test_fleet.ts";
import type { ReleaseAffinity } from "./release_affinity.ts";

eachWithSeededRandom();

const inTurn = { routing: { strategy: "round-robin" } } as const;
const broken = (): never => {
  throw new Error("broken");
};

test("with nothing configured, equal instances all get calls and a failing one gets next to none", async () => {
  await using fleet = new TestFleet();
  fleet.start(3);
  fleet.start(1, { answer: broken });
  const client = await fleet.connect();
  const counts = await tally(2_000, () => client.call("once", []));
  expect(counts["UNKNOWN"]).toBeLessThanOrEqual(FAILURES_TO_OPEN);
  expect(Object.keys(counts).filter((id) => id.startsWith("s@")).sort()).toEqual(["s@1", "s@2", "s@3"]);
});

test("five failures in a row open an instance's breaker, and the view says until when", async () => {
  await using fleet = new TestFleet();
  fleet.start(2);
  fleet.start(1, { answer: broken });
  const client = await fleet.connect(inTurn);
  expect((await tally(300, () => client.call("once", [])))["UNKNOWN"]).toBe(FAILURES_TO_OPEN);
  const { instances, methods, counters } = client.route();
  expect(instances[2]).toMatchObject({ breaker: "open", ejectedFor: "failures in a row", failures: 5, picks: 5 });
  expect(instances[2]!.ejectedUntil).toBeWithin(Date.now(), Date.now() + 30_100);
  expect(instances.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(1);
  expect(counters.calls).toBe(300);
  expect(methods["once"]!.histogram.length).toBeGreaterThan(0);
});

test("when the only near instance fails, a farther one takes over", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { answer: broken });
  fleet.start(1, { distance: 3 });
  const client = fleet.open();
  await until(() => client.call("once", []).catch(() => false), "an answer");
  expect(await tally(50, () => client.call("once", []))).toEqual({ "s@2": 50 });
});

test("an instance that its node calls degraded gets calls only when too few others are left", async () => {
  await using fleet = new TestFleet();
  const [healthy] = fleet.start(1);
  fleet.start(1, { health: "degraded" });
  const client = await fleet.connect(inTurn);
  expect(await tally(20, () => client.call("once", []))).toEqual({ "s@1": 20 });
  fleet.kill(healthy!);
  expect(await client.call("safe", [])).toBe("s@2");
});

test("the service's options count for every caller, and a caller's own win", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { advice: { options: { strategy: "weighted" }, weight: 3 } });
  fleet.start(1, { advice: { options: { strategy: "weighted" }, weight: 1 } });
  const plain = await fleet.connect();
  const own = await fleet.connect(inTurn);
  expect([plain.route().strategy, own.route().strategy]).toEqual(["weighted", "round-robin"]);
  expect(plain.route().instances.map(({ weight }) => weight)).toEqual([3, 1]);
  expect((await tally(400, () => plain.call("once", [])))["s@1"]).toBeWithin(270, 330);
  expect(await tally(10, () => own.call("once", []))).toEqual({ "s@1": 5, "s@2": 5 });
});

test.each([
  ["NaN and negative numbers", {
    weight: NaN,
    canary: { share: -1, replaces: [1] },
    options: { attempts: -3, subset: NaN },
  }, NaN],
  ["a weight of zero everywhere", { weight: 0, options: { strategy: "weighted" } }, -1],
  ["a strategy that does not exist", { options: { strategy: "psychic", later: 1 } }, Infinity],
  ["values of other types", { weight: "heavy", canary: {}, options: 7 }, 0],
])("instances that advise %s are called all the same", async (_, advice, load) => {
  await using fleet = new TestFleet();
  fleet.start(2, { server: { advice: () => advice }, load });
  const client = await fleet.connect();
  expect(Object.keys(await tally(200, () => client.call("once", []))).sort()).toEqual(["s@1", "s@2"]);
});

test("options of a program that cannot be are refused, with the near name", async () => {
  await using fleet = new TestFleet();
  fleet.start(1);
  const opening = (routing: object) => thrownBy(() => fleet.open({ routing })).message;
  expect(opening({ strategy: "round-robbin" })).toMatch(
    /^the option routing.strategy: expected one of adaptive, .* round-robin\W*$/,
  );
  expect(opening({ atempts: 2 })).toMatch(/no such option.*attempts/);
  expect((await rejection(fleet.open().call("once", [], { attempts: 9 }))).message).toBe(
    "calling s.once: the option attempts: expected a whole number from 1 to 3, found 9",
  );
});

test("with consistent hashing every caller sends a key to one instance, from its first call on", async () => {
  await using fleet = new TestFleet();
  const count = 2 * SUBSET_DEFAULT;
  const instances = fleet.start(count, { advice: { options: { strategy: "consistent-hash", key: "user.id" } } });
  const client = fleet.open();
  let other = 0;
  const ownerOf = (caller: typeof client, id: number) => caller.call("safe", [{ user: { id }, other: other++ }]);
  const owners: unknown[] = [];
  for (let id = 0; id < 200; id++) owners.push(await ownerOf(client, id));
  expect(new Set(owners).size).toBeGreaterThan(SUBSET_DEFAULT);
  for (let id = 0; id < 20; id++) expect(await ownerOf(fleet.open(), id)).toBe(owners[id]);
  expect(await client.call("once", [], { key: "7" })).toBe(owners[7]);
  const gone = instances.find(({ id }) => id === owners[0])!;
  fleet.kill(gone);
  for (let id = 0; id < 200; id++) expect(await ownerOf(client, id) === owners[id]).toBe(owners[id] !== gone.id);
});

test("a canary gets its share of a client's calls, and of single calls, until the old release is gone", async () => {
  await using fleet = new TestFleet();
  const old = fleet.start(2, { answer: () => "old" });
  fleet.start(2, { release: 2, advice: { canary: { share: 0.1, replaces: [1] } }, answer: () => "new" });
  const client = await fleet.connect();
  expect((await tally(1_000, () => client.call("once", [])))["new"]).toBeWithin(99, 102);
  // Chance leaves these bounds once in millions of runs.
  expect((await tally(300, () => fleet.open().call("once", [])))["new"]).toBeWithin(4, 62);
  await Promise.all(old.map((instance) => fleet.drain(instance)));
  expect(await tally(20, () => client.call("once", []))).toEqual({ new: 20 });
});

test("a call reaches the release that it asks for, also on a far node, until that release is gone", async () => {
  await using fleet = new TestFleet();
  const tagged = (tag: string) => ({ advice: { site: { tag, hasStaticFiles: false } }, answer: () => tag });
  fleet.start(1, tagged("new"));
  const far = fleet.start(2, { node: "bob", distance: 3, ...tagged("old") });
  const client = await fleet.connect({}, 1);
  const known = async () => (await client.releases()).find(({ site }) => site?.tag === "old");
  const affinity: ReleaseAffinity = { keys: [(await until(known, "the far release")).key] };
  for (const instance of far) {
    await until(async () => await client.call("once", [], { affinity }) === "old", "a connection");
    expect(await tally(5, () => client.call("once", [], { affinity }))).toEqual({ old: 5 });
    await fleet.drain(instance);
  }
  expect([await client.call("once", [], { affinity }), affinity.picked?.site?.tag]).toEqual(["new", "new"]);
});

test("a new release keeps its share although it fails, so that its agent sees the errors", async () => {
  await using fleet = new TestFleet();
  fleet.start(1);
  fleet.start(1, { release: 2, answer: broken });
  const client = await fleet.connect();
  expect(await tally(100, () => client.call("once", []))).toEqual({ "s@1": 50, "UNKNOWN": 50 });
});

test("injected errors and delays reach the caller, and no instance is called or blamed for them", async () => {
  await using fleet = new TestFleet();
  fleet.start(2, { advice: { options: { injectError: "UNAVAILABLE", injectErrorShare: 0.5 } } });
  const client = await fleet.connect();
  const { UNAVAILABLE = 0 } = await tally(400, () => client.call("safe", []));
  expect(UNAVAILABLE).toBeWithin(140, 260);
  expect(client.route().counters.injectedErrors).toBe(UNAVAILABLE);
  expect(client.route().instances.map(({ failures }) => failures)).toEqual([0, 0]);
  const delayed = fleet.open({ routing: { injectDelayMs: 50, injectErrorShare: 0 } });
  const beganAt = performance.now();
  await delayed.call("once", []);
  expect(performance.now() - beganAt).toBeGreaterThanOrEqual(49);
  expect((await rejection(delayed.call("once", [], { timeoutMs: 10 }))).message).toEndWith(
    "a delay of 50 ms is injected",
  );
});

test("a call's priority is its own, else that of the call that it is part of, else the client's", async () => {
  await using fleet = new TestFleet();
  const client = fleet.open({ routing: { priority: "low" } });
  fleet.start(1, { answer: (input) => input === "nested" ? client.call("once", []) : currentCall()!.priority });
  expect(await client.call("once", [])).toBe("low");
  expect(await client.call("once", [], { priority: "high" })).toBe("high");
  expect(await client.call("once", ["nested"], { priority: "critical" })).toBe("critical");
  expect(await fleet.open().call("once", [])).toBeNull();
});

test("after a call has missed a deadline that no answer meets, the next such call is not sent", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { answer: () => Bun.sleep(30) });
  const client = await fleet.connect();
  for (let round = 0; round < 20; round++) await client.call("once", []);
  const tooShort = () => rejection(client.call("once", [], { timeoutMs: 2 }));
  const error = await until(async () => {
    const thrown = await tooShort().catch(() => undefined);
    return thrown?.message.includes("it was not sent") ? thrown : undefined;
  }, "a call to be held back");
  expect(error).toMatchObject({ code: "DEADLINE_EXCEEDED", data: { started: false } });
  expect(client.route().instances[0]!.failures).toBeLessThan(FAILURES_TO_OPEN);
  await client.call("once", []);
});

test("callers on different nodes agree on a key's owner, although each names its own instances without a node", async () => {
  await using fleet = new TestFleet();
  for (const node of ["a", "b"]) fleet.start(2, { node, advice: { options: { strategy: "consistent-hash" } } });
  const ownersFrom = async (node: string): Promise<unknown[]> => {
    const seen = (await fleet.list()).map((one) => ({ ...one, globalId: one.id, id: one.id.replace(`${node}/`, "") }));
    const here = seen.filter(({ id }) => !id.includes("/")).map(({ globalId: _, ...one }) => one);
    let isKnown = false;
    const list = () => (isKnown = true, Promise.resolve(seen));
    const client = new ServiceClient("s", { list, find: () => Promise.resolve(isKnown ? seen : here) }, {});
    const owners: unknown[] = [];
    for (let key = 0; key < 40; key++) owners.push(await client.call("once", [key]));
    await client.close();
    return owners;
  };
  const owners = await ownersFrom("a");
  expect([new Set(owners).size, await ownersFrom("b")]).toEqual([4, owners]);
});

test("a single call passes a node of weight 0 over, unless all have it", async () => {
  await using fleet = new TestFleet();
  fleet.start(2, { advice: { weight: 0 }, answer: () => "standby" });
  fleet.start(1, { node: "a", distance: 1, advice: { weight: 0 }, answer: () => "standby" });
  expect(await fleet.open().call("once", [])).toBe("standby");
  fleet.start(1, { node: "b", distance: 2, answer: () => "working" });
  expect(await tally(5, () => fleet.open().call("once", []))).toEqual({ working: 5 });
});

test("a client follows the options that most instances advise", async () => {
  await using fleet = new TestFleet();
  fleet.start(2);
  fleet.start(1, { advice: { options: { injectError: "INTERNAL" } } });
  const client = await fleet.connect(inTurn);
  expect(await tally(3, () => client.call("once", []))).toEqual({ "s@1": 1, "s@2": 1, "s@3": 1 });
});

test("a canary that has replaced its release is none beside another old one", async () => {
  await using fleet = new TestFleet();
  fleet.start(1);
  fleet.start(1, { release: 3, advice: { canary: { share: 0.01, replaces: [2] } } });
  const client = await fleet.connect();
  expect((await tally(100, () => client.call("once", [])))["s@2"]).toBe(50);
});

test("closing a client ends a call that waits out a delay", async () => {
  await using fleet = new TestFleet();
  fleet.start(1);
  const client = await fleet.connect({ routing: { injectDelayMs: 600_000 }, timeoutMs: 1e9 });
  const failure = rejection(client.call("once", []));
  await client.close();
  expect((await failure).code).toBe("CANCELLED");
});

test("arguments that are no array are refused with the form that is expected", async () => {
  await using fleet = new TestFleet();
  const error = await rejection(fleet.open().call("once", JSON.parse('{ "name": "World" }')));
  expect(error).toMatchObject({ code: "INVALID_ARGUMENT", message: expect.stringContaining("as an array") });
});

test("a sticky instance keeps its visitor, also from afar and beside new instances, until it ends", async () => {
  await using fleet = new TestFleet();
  const advice = { options: {}, site: { tag: "a", hasStaticFiles: false, isSticky: true } } as const;
  const [far] = fleet.start(1, { advice, distance: 3 });
  const first: ReleaseAffinity = {};
  await fleet.open().call("once", [], { affinity: first });
  fleet.start(2, { advice });
  const client = await fleet.connect(inTurn);
  const affinity: ReleaseAffinity = { instance: first.stickyInstance };
  expect(await tally(10, () => client.call("once", [], { affinity }))).toEqual({ "s@1": 10 });
  fleet.kill(far!);
  expect(await client.call("safe", [], { affinity })).not.toBe("s@1");
  expect(affinity.stickyInstance).not.toBe(first.stickyInstance!);
});

test("calls still go round if each follows a call that is out of turn", async () => {
  await using fleet = new TestFleet();
  fleet.start(2);
  const client = await fleet.connect(inTurn);
  const check = (): Promise<unknown> => client.call("once", [], { affinity: { isOutOfTurn: true } });
  expect(await tally(10, () => check().then(() => client.call("once", [])))).toEqual({ "s@1": 5, "s@2": 5 });
});

test("an instance in maintenance gets calls only while there is no other, not even a standby", async () => {
  await using fleet = new TestFleet();
  const advice = { weight: 0, program: { problem: "503", maintenanceMs: 0 } };
  fleet.start(3, { advice, answer: () => "maintenance" });
  expect(await fleet.open().call("once", [])).toBe("maintenance");
  fleet.start(1, { node: "a", distance: 1, advice: { weight: 0 }, answer: () => "standby" });
  const client = fleet.open();
  expect(await tally(5, () => client.call("once", []))).toEqual({ standby: 5 });
  fleet.start(1, { answer: () => "working" });
  expect(await tally(10, () => fleet.open().call("once", []))).toEqual({ working: 10 });
});
