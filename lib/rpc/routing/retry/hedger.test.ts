import { expect, test } from "bun:test";
import { CellError } from "../../../base/mod.ts";
import { eachWithSeededRandom, rejection } from "../../../base/testing/mod.ts";
import { currentCall } from "../../mod.ts";
import { until } from "../../../../test/harness/until.ts";
import { SAMPLES_MIN } from "../pool/method_latency.ts";
import type { RoutingOptions } from "../routing_options.ts";
import type { ServiceClient } from "../service_client.ts";
import { TestFleet } from "../testing/test_fleet.ts";

eachWithSeededRandom();

/** Instances whose usual latency the client knows. The first one that gets "stuck" never answers it. */
class Stuck extends TestFleet {
  readonly signals: AbortSignal[] = [];
  second: (input: unknown) => unknown = () => "second";

  async client(routing: RoutingOptions = {}, count = 2): Promise<ServiceClient> {
    this.start(count, {
      answer: (input) => {
        if (input !== "stuck") return "usual";
        return this.signals.push(currentCall()!.signal) % 2 === 1 ? new Promise(() => {}) : this.second(input);
      },
    });
    const client = await this.connect({ routing });
    for (const method of ["safe", "once"]) {
      const timed = () => client.route().methods[method]?.histogram.length ?? 0;
      // Calls that follow each other closely are not all timed.
      for (let calls = 0; calls < 2 * SAMPLES_MIN || timed() === 0; calls++) {
        await client.call(method, [await Bun.sleep(1)]);
      }
    }
    return client;
  }
}

test("a slow idempotent call is answered by a second instance, and the first one is cancelled without an error", async () => {
  await using fleet = new Stuck();
  const client = await fleet.client();
  const { hedgesWon } = client.route().counters;
  expect(await client.call("safe", ["stuck"])).toBe("second");
  await until(() => fleet.signals[0]!.aborted, "the loser to be cancelled");
  expect(client.route().counters.hedgesWon).toBe(hedgesWon + 1);
  expect([...fleet.instances.values()].map(({ server }) => server.stats().errors)).toEqual([0, 0]);
  expect(client.route().instances.map(({ inFlight }) => inFlight)).toEqual([0, 0]);
});

test("an error that every instance would give is the hedge's answer", async () => {
  await using fleet = new Stuck();
  fleet.second = () => Promise.reject(new CellError("NOT_FOUND", "no such user"));
  expect((await rejection((await fleet.client()).call("safe", ["stuck"]))).message).toBe("no such user");
});

test("a hedge that fails leaves the first attempt running, and a call that is cancelled takes its hedge along", async () => {
  await using fleet = new Stuck();
  const client = await fleet.client();
  for (const second of [() => Promise.reject(new Error("broken")), () => new Promise(() => {})]) {
    fleet.second = second;
    const controller = new AbortController();
    const failure = rejection(client.call("safe", ["stuck"], { signal: controller.signal }));
    await until(() => fleet.signals.length === 2, "the hedge");
    controller.abort();
    expect((await failure).code).toBe("CANCELLED");
    await until(
      () => [...fleet.instances.values()].every(({ server }) => server.stats().inFlight === 0),
      "both to end",
    );
    fleet.signals.length = 0;
  }
});

test.each([
  ["a method that is not idempotent", "once", {}, {}],
  ["a call that says no", "safe", {}, { hedge: false }],
  ["a call with one attempt", "safe", {}, { attempts: 1 }],
  ["a client that says no", "safe", { hedge: false }, {}],
])("%s is not hedged", async (_, method, routing, options) => {
  await using fleet = new Stuck();
  const client = await fleet.client(routing);
  expect((await rejection(client.call(method, ["stuck"], { ...options, timeoutMs: 150 }))).code).toBe(
    "DEADLINE_EXCEEDED",
  );
  expect(fleet.signals.length).toBeLessThanOrEqual(1);
});

test("hedges draw on the budget of retries", async () => {
  await using fleet = new Stuck();
  const client = await fleet.client();
  for (const instance of fleet.instances.values()) instance.options = { answer: () => new Promise(() => {}) };
  const beganAt = performance.now();
  await Promise.all(Array.from({ length: 300 }, () => rejection(client.call("safe", [], { timeoutMs: 200 }))));
  const { calls, hedges } = client.route().counters;
  expect(hedges).toBeLessThanOrEqual(calls / 5 + (performance.now() - beganAt) / 100);
});

test("when the first attempt fails, the hedge that runs beside it is the call", async () => {
  await using fleet = new Stuck();
  const client = await fleet.client({ attempts: 2 });
  const first = Promise.withResolvers<string>();
  const second = Promise.withResolvers<string>();
  const answers = [first.promise, second.promise];
  for (const instance of fleet.instances.values()) instance.options = { answer: () => answers.shift() };
  const call = client.call("safe", []);
  await until(() => answers.length === 0, "the hedge");
  first.reject(new Error("broken"));
  await until(() => client.route().instances.some(({ failures }) => failures > 0), "the failure to arrive");
  second.resolve("second");
  expect(await call).toBe("second");
});

test("when a hedge fails, a third instance gets the call", async () => {
  await using fleet = new Stuck();
  const client = await fleet.client({}, 3);
  const answers = [() => new Promise(() => {}), () => Promise.reject(new Error("broken")), () => "third"];
  for (const instance of fleet.instances.values()) instance.options = { answer: () => answers.shift()!() };
  expect(await client.call("safe", [])).toBe("third");
});

test("a release on trial that hangs is overtaken late, and counts that as an error", async () => {
  await using fleet = new TestFleet();
  fleet.start(1);
  const [fresh] = fleet.start(1, { release: 2 });
  const client = await fleet.connect();
  for (let calls = 0; calls < 2 * SAMPLES_MIN; calls++) await client.call("safe", [await Bun.sleep(1)]);
  fresh!.options = { release: 2, answer: () => new Promise(() => {}) };
  expect(await Promise.all([client.call("safe", []), client.call("safe", [])])).toEqual(["s@1", "s@1"]);
  await until(() => fresh!.server.stats().errors === 1, "the error to be counted");
});
