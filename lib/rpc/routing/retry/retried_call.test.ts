import { afterEach, expect, jest, test } from "bun:test";
import { CellError, formatExactDuration, notStartedError, withReason } from "../../../base/mod.ts";
import { eachWithSeededRandom, rejection, settled } from "../../../base/testing/mod.ts";
import { currentCall } from "../../mod.ts";
import { until } from "../../../../test/harness/until.ts";
import { DISCOVERY_MS_MAX } from "./time_budget.ts";
import type { AttemptReport } from "../remote_service_interface.ts";
import { ATTEMPTS_MAX } from "../routing_options.ts";
import { FLEET_SCHEMA, tally, TestFleet, type TestInstance } from "../testing/test_fleet.ts";

eachWithSeededRandom();

afterEach(() => void jest.useRealTimers());

const never = (): Promise<never> => new Promise(() => {});
const inTurn = { routing: { strategy: "round-robin", hedge: false } } as const;

function failing(...args: ConstructorParameters<typeof CellError>): () => never {
  return () => {
    throw new CellError(...args);
  };
}

/** Instances that have their one call in flight, and refuse any other. */
async function fill(fleet: TestFleet, count: number): Promise<TestInstance[]> {
  const instances = fleet.start(count, { answer: never, server: { limits: { callsMax: 1 } } });
  const filler = await fleet.connect(inTurn);
  for (const _ of instances) filler.call("once", []).catch(() => {});
  await until(() => fleet.executions === count, "all instances to be full");
  return instances;
}

test("a call that instances refuse is given to three of them, and its error lists each with its reason", async () => {
  await using fleet = new TestFleet();
  await fill(fleet, 8);
  const error = await rejection((await fleet.connect()).call("once", []));
  expect(error).toMatchObject({ code: "RESOURCE_EXHAUSTED", data: { started: false, tried: [{}, {}, {}] } });
  const tried = [...error.message.matchAll(/\n {2}tried (s@\d): RESOURCE_EXHAUSTED: .* its limit callsMax/g)];
  expect(new Set(tried.map(([, id]) => id)).size).toBe(ATTEMPTS_MAX);
});

test("a refused call goes to an instance that has headroom, also one that has to be connected to", async () => {
  await using fleet = new TestFleet();
  await fill(fleet, 1);
  const client = await fleet.connect();
  fleet.start(1, { distance: 2 });
  expect(await client.call("once", [])).toBe("s@2");
});

test("when no instance can be connected to, the error lists them all", async () => {
  await using fleet = new TestFleet();
  fleet.start(3, { dial: failing("PERMISSION_DENIED", "not you", { data: { started: false } }) });
  const { code, message } = await rejection(fleet.open().call("once", []));
  expect(code).toBe("PERMISSION_DENIED");
  expect(message.split("\n").sort()).toEqual(
    [1, 2, 3].map((n) => `  tried s@${n}: PERMISSION_DENIED: not you`).concat("not you"),
  );
});

test("UNAVAILABLE of a handler is retried elsewhere if the method is idempotent, and is the answer otherwise", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { answer: failing("UNAVAILABLE", "no database", { data: { why: 1 } }) });
  fleet.start(1);
  const client = await fleet.connect(inTurn);
  expect(await tally(2, () => client.call("once", []))).toEqual({ "UNAVAILABLE": 1, "s@2": 1 });
  expect(await tally(2, () => client.call("safe", []))).toEqual({ "s@2": 2 });
  expect(await tally(2, () => client.call("safe", [], { attempts: 1 }))).toEqual({ "UNAVAILABLE": 1, "s@2": 1 });
});

test.each([
  ["a bug", failing("INTERNAL", "oops")],
  ["a wrong argument", failing("INVALID_ARGUMENT", "no")],
  ["an error that says it is not retryable", failing("UNAVAILABLE", "no", { retryable: false })],
  ["a quota", failing("RESOURCE_EXHAUSTED", "no more today")],
])("%s is not retried, even if the method is idempotent", async (_, answer) => {
  await using fleet = new TestFleet();
  fleet.start(3, { answer });
  await rejection((await fleet.connect()).call("safe", []));
  expect(fleet.executions).toBe(1);
});

test("the only instance's error reaches the caller as it is, after one attempt", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { answer: failing("UNAVAILABLE", "no database", { data: { why: 1 } }) });
  expect(await rejection(fleet.open().call("safe", []))).toMatchObject({ message: "no database", data: { why: 1 } });
  expect(fleet.executions).toBe(1);
});

test("when all instances fail, retries add a fifth to the load, or ten a second if that is more", async () => {
  await using fleet = new TestFleet();
  fleet.start(4, { answer: failing("UNAVAILABLE", "no database") });
  const client = await fleet.connect();
  const beganAt = performance.now();
  await Promise.all(Array.from({ length: 20 }, () => tally(100, () => client.call("safe", []))));
  const floor = 10 + (performance.now() - beganAt) / 100;
  expect(fleet.executions - 2000).toBeWithin(200, floor < 100 ? 402 : 400 + floor);
  expect(client.route().counters).toMatchObject({ calls: 2000, retries: fleet.executions - 2000 });
});

test("a refusal with a delay is honoured: the same instance is asked again when it is over", async () => {
  await using fleet = new TestFleet();
  const times: number[] = [];
  const refuse = failing("RESOURCE_EXHAUSTED", "later", { data: { retryAfterMs: 40 } });
  fleet.start(1, { answer: () => times.push(performance.now()) === 1 ? refuse() : "done" });
  const client = fleet.open();
  expect(await client.call("safe", [])).toBe("done");
  expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(39);
});

test("a delay that reaches beyond the deadline is not waited for, and keeps other calls away", async () => {
  await using fleet = new TestFleet();
  const [resting] = fleet.start(1, {
    answer: failing("RESOURCE_EXHAUSTED", "later", { data: { retryAfterMs: 1e12 } }),
  });
  const client = await fleet.connect(inTurn);
  expect((await rejection(client.call("safe", [], { timeoutMs: 20_000 }))).code).toBe("RESOURCE_EXHAUSTED");
  fleet.start(1);
  await until(() => client.hello().then(() => client.route().instances.length === 2), "the second connection");
  expect(await tally(10, () => client.call("once", []))).toEqual({ "s@2": 10 });
  expect(resting!.inputs).toHaveLength(1);
});

test("a call waits for an instance that cannot identify its caller yet, and uses no attempt", async () => {
  await using fleet = new TestFleet();
  let refusals = 0;
  const restrict = (): CellError | undefined =>
    refusals++ <= ATTEMPTS_MAX
      ? withReason(notStartedError("UNAVAILABLE", "no agent answers"), { kind: "unidentified" })
      : undefined;
  fleet.start(1, { server: { restrict } });
  expect(await (await fleet.connect()).call("once", [])).toBe("s@1");
  expect(fleet.executions).toBe(1);
});

test("a call that runs out of time after such a refusal names it", async () => {
  jest.useFakeTimers();
  await using fleet = new TestFleet();
  const { promise: arrived, resolve } = Promise.withResolvers<void>();
  const refusals = [withReason(notStartedError("UNAVAILABLE", "no agent answers"), { kind: "unidentified" })];
  fleet.start(1, { server: { restrict: () => refusals.pop() }, answer: () => (resolve(), never()) });
  const failure = rejection(fleet.open().call("brief", []));
  while (Bun.peek.status(arrived) === "pending") {
    await settled();
    jest.advanceTimersByTime(5);
  }
  jest.advanceTimersByTime(700);
  expect((await failure).message).toEndWith("when an instance was reached. no agent answers");
});

test("an idempotent call whose instance dies is made again without a token; any other one fails", async () => {
  await using fleet = new TestFleet();
  const [doomed] = fleet.start(1, { answer: never });
  const client = await fleet.connect();
  const calls = Array.from({ length: 500 }, () => client.call("safe", []));
  const once = rejection(client.call("once", []));
  await until(() => fleet.executions === 501, "the calls to arrive");
  fleet.start(1);
  fleet.kill(doomed!);
  expect(new Set(await Promise.all(calls))).toEqual(new Set(["s@2"]));
  expect(await once).toMatchObject({ code: "UNAVAILABLE", data: undefined });
});

test("a call that kills its instances kills three at most", async () => {
  await using fleet = new TestFleet();
  for (const instance of fleet.start(8)) instance.options = { answer: () => (fleet.kill(instance), never()) };
  const error = await rejection((await fleet.connect(inTurn)).call("safe", []));
  expect([error.code, fleet.instances.size]).toEqual(["UNAVAILABLE", 8 - ATTEMPTS_MAX]);
});

test("an instance that drains gets no new call, finishes its own, and costs nobody an attempt", async () => {
  await using fleet = new TestFleet();
  const { promise: slow, resolve } = Promise.withResolvers<string>();
  const [leaving] = fleet.start(1, { answer: () => slow });
  const client = await fleet.connect({ routing: { attempts: 1 } });
  const running = client.call("once", []);
  await until(() => fleet.executions === 1, "the call to arrive");
  fleet.start(1);
  const drained = fleet.drain(leaving!);
  // These are sent before the goodbye has arrived.
  expect(new Set(await Promise.all(Array.from({ length: 500 }, () => client.call("once", []))))).toEqual(
    new Set(["s@2"]),
  );
  resolve("finished");
  expect(await running).toBe("finished");
  await drained;
  expect(client.route().counters).toMatchObject({ retries: 0, reroutes: 500 });
});

test("one deadline covers all attempts", async () => {
  await using fleet = new TestFleet();
  const deadlines: number[] = [];
  fleet.start(3, { answer: () => (deadlines.push(currentCall()!.remainingMs()), failing("UNAVAILABLE", "no")()) });
  await rejection((await fleet.connect()).call("safe", [], { timeoutMs: 9_000 }));
  expect(deadlines).toHaveLength(ATTEMPTS_MAX);
  // A deadline travels in whole milliseconds, rounded up.
  expect(Math.max(...deadlines)).toBeLessThanOrEqual(9_001);
});

test("a call that may have run ends at its deadline although the next instance does not say who it is", async () => {
  await using fleet = new TestFleet();
  const [doomed] = fleet.start(1);
  doomed!.options = { answer: () => (fleet.kill(doomed!), fleet.start(1, { dial: never }), never()) };
  const client = await fleet.connect();
  const error = await rejection(client.call("safe", [], { timeoutMs: 300 }));
  expect(error.code).toBe("DEADLINE_EXCEEDED");
  expect(error.data).not.toMatchObject({ started: false });
});

test.each([
  ["a call of which nothing is known", "once", {}, 30_000],
  ["a stream of which nothing is known", "items", {}, DISCOVERY_MS_MAX],
  ["a stream", "items", { schema: FLEET_SCHEMA }, DISCOVERY_MS_MAX],
  ["a method with a deadline of its own", "brief", { schema: FLEET_SCHEMA }, 700],
])(
  "%s gives up an instance that is never reached, although nobody has set a deadline",
  async (_, method, options, limitMs) => {
    jest.useFakeTimers();
    await using fleet = new TestFleet();
    fleet.start(1, { distance: 1, dial: never });
    const client = fleet.open(options);
    let error: CellError | undefined;
    void rejection(method === "items" ? client.stream(method, []).next() : client.call(method, [])).then((thrown) =>
      error = thrown
    );
    await settled();
    jest.advanceTimersByTime(limitMs - 50);
    await settled();
    expect(error).toBeUndefined();
    jest.advanceTimersByTime(100);
    await settled();
    expect(error).toMatchObject({
      code: "DEADLINE_EXCEEDED",
      message: `calling s.${method}: no instance within ${formatExactDuration(limitMs)}`,
      data: { started: false },
    });
  },
);

test("a method's own deadline counts from the beginning of the call, and a late attempt says what was left", async () => {
  jest.useFakeTimers();
  await using fleet = new TestFleet();
  const { promise: arrived, resolve } = Promise.withResolvers<void>();
  fleet.start(1, { dial: async () => void jest.advanceTimersByTime(300), answer: () => (resolve(), never()) });
  const failure = rejection(fleet.open().call("brief", []));
  await arrived;
  jest.advanceTimersByTime(500);
  expect((await failure).message).toBe(
    "s.brief did not answer within 400 ms, which were left of 700 ms when an instance was reached",
  );
});

test("each attempt is told with its instance, and the one that was answered with its times", async () => {
  await using fleet = new TestFleet();
  await fill(fleet, 1);
  const client = await fleet.connect();
  fleet.start(1, { distance: 1 });
  const attempts: AttemptReport[] = [];
  await client.call("once", [], { onAttempt: (attempt) => attempts.push(attempt) });
  expect(attempts).toMatchObject([
    { instance: "s@1", error: { code: "RESOURCE_EXHAUSTED" }, timing: undefined },
    { instance: "s@2", error: undefined, timing: { queueMicros: 0, handlerMicros: expect.any(Number) } },
  ]);
});

test("a back end's failure is retried by the tier next to it alone, and its push-back is not the front's", async () => {
  await using back = new TestFleet();
  await using front = new TestFleet();
  back.start(3, { answer: failing("UNAVAILABLE", "no database") });
  const inner = await back.connect();
  front.start(3, { answer: () => inner.call("safe", []) });
  const outer = await front.connect();
  expect((await rejection(outer.call("safe", []))).message).toBe("no database");
  expect([front.executions, back.executions]).toEqual([1, ATTEMPTS_MAX]);
  const answer = failing("RESOURCE_EXHAUSTED", "later", { data: { retryAfterMs: 1e9, own: 1 } });
  for (const instance of back.instances.values()) instance.options = { answer };
  expect((await rejection(outer.call("safe", [], { timeoutMs: 20_000 }))).data).toEqual({ own: 1 });
});

test("a call that `AbortSignal.timeout` ends counts against its instance, and one that is cancelled does not", async () => {
  await using fleet = new TestFleet();
  fleet.start(1, { answer: never });
  const client = await fleet.connect();
  const controller = new AbortController();
  const calls = [controller.signal, AbortSignal.timeout(1)].map((signal) =>
    rejection(client.call("once", [], { signal }))
  );
  controller.abort();
  await Promise.all(calls);
  expect(client.route().instances[0]).toMatchObject({ picks: 2, failures: 1, inFlight: 0 });
});
