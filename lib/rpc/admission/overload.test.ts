import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { rejection } from "../../base/testing/mod.ts";
import { finishSchema } from "../../schema/mod.ts";
import { createClient, type RpcClient } from "../client/client.ts";
import { ENGAGED_FROM, WINDOW } from "./adaptive_concurrency_limit.ts";
import { SLICE_MS } from "./time_slicer.ts";
import { MethodLimiter, REVIEW_MS } from "./method_concurrency_limiter.ts";
import { createServer } from "../server/server.ts";
import { ManualTimers } from "../testing/manual_timers.ts";
import { FakeWaitingCall } from "../testing/fake_waiting_call.ts";

const unknown = { kind: "unknown" } as const;
const SCHEMA = finishSchema({
  name: "busy",
  methods: { work: { params: [{ name: "label", type: unknown }, { name: "ms", type: unknown }], result: unknown } },
  types: {},
});

/** A server whose one method computes, and a client that is ready to call it. */
async function busyServer(): Promise<{ client: RpcClient; ran: unknown[] } & AsyncDisposable> {
  const ran: unknown[] = [];
  const fn = (label: unknown, ms: number): void => {
    ran.push(label);
    for (const until = performance.now() + ms; performance.now() < until;);
  };
  const server = createServer({ schema: SCHEMA, handlers: { work: { fn } }, instance: "busy", shedsLoad: true });
  const [here, there] = memoryLinks();
  server.accept(there);
  const client = createClient(here);
  await client.isStream("work");
  return { client, ran, [Symbol.asyncDispose]: () => client.close() };
}

test("calls that wait for a busy processor run by priority, and in order within one", async () => {
  await using busy = await busyServer();
  const calls = [["first"], ["a", "low"], ["b"], ["c", "critical"], ["d"], ["e", "high"]] as const;
  await Promise.all(
    calls.map(([label, priority]) => busy.client.call("work", [label, SLICE_MS], priority && { priority })),
  );
  expect(busy.ran).toEqual(["first", "c", "e", "b", "d", "a"]);
});

test("a call whose deadline passes while it waits never runs, and the others are counted as load", async () => {
  await using busy = await busyServer();
  const { client } = busy;
  const first = client.call("work", ["first", SLICE_MS]);
  // A queue that has lost a call serves the newest first, so only a priority keeps this one ahead of the last.
  const second = client.call("work", ["second", 30], { priority: "high" }).then(() => client.load.inFlight);
  const late = rejection(client.call("work", ["late", 0], { timeoutMs: 20 }));
  const last = client.call("work", ["last", 0], { isTimed: true });
  expect((await late).code).toBe("DEADLINE_EXCEEDED");
  await Promise.all([first, second, last]);
  expect(busy.ran).toEqual(["first", "second", "last"]);
  expect((await client.timing())!.queueMicros).toBeGreaterThanOrEqual(30_000);
});

test("an adaptive limit is lifted when hardly a running call ends while others wait", () => {
  using timers = new ManualTimers(REVIEW_MS);
  const gate = new MethodLimiter("barrier", "adaptive", 1_000);
  for (let running = 0; running < 2 * ENGAGED_FROM; running++) gate.enter(new FakeWaitingCall());
  for (let now = 0; gate.limit === Infinity; now += WINDOW.ms / WINDOW.calls) gate.measure(now < 200 ? 1 : 50, now);
  let hasRun = false;
  gate.enter(new FakeWaitingCall(() => hasRun = true));
  expect(hasRun).toBe(false);
  gate.measure(50, 0);
  timers.fire(REVIEW_MS);
  expect([hasRun, gate.limit]).toEqual([true, Infinity]);
});
