import { expect, test } from "bun:test";
import { PRIORITIES } from "../../net/wire/mod.ts";
import { CallQueue, GROWTH_PERIOD_MS, STANDING_MS } from "./call_queue.ts";
import { FakeWaitingCall } from "../testing/fake_waiting_call.ts";

function queueOf(callsMax: number, isStrict = false) {
  const queue = new CallQueue<FakeWaitingCall>({ describe: () => "calling m: it is busy", callsMax, isStrict });
  const add = (arrivedAt: number, options: ConstructorParameters<typeof FakeWaitingCall>[1] = {}): FakeWaitingCall => {
    const call = new FakeWaitingCall(undefined, { arrivedAt, ...options });
    queue.add(call, arrivedAt);
    return call;
  };
  return { queue, add };
}

test("higher priorities go first, and within one the oldest call", () => {
  const { queue, add } = queueOf(10);
  const [low, medium, high, critical] = PRIORITIES.map((priority) => add(0, { priority }));
  const unmarked = add(1);
  for (const call of [critical, high, medium, unmarked, low, undefined]) expect(queue.take(2)).toBe(call!);
});

test("a burst and a batch of constant size keep their order and lose nothing", () => {
  const { queue, add } = queueOf(100);
  const calls = Array.from({ length: 100 }, () => add(0));
  for (let now = 0; now < 10_000; now += 50) {
    expect(queue.take(now)).toBe(calls.shift()!);
    calls.push(add(now));
  }
  expect(queue.shedCalls).toBe(0);
});

test("a queue that keeps growing serves its newest call first, and the oldest again when it has stopped", () => {
  const { queue, add } = queueOf(1_000);
  const calls: FakeWaitingCall[] = [];
  for (let now = 0; now <= 3 * GROWTH_PERIOD_MS; now += 10) calls.push(add(now));
  expect(queue.take(3 * GROWTH_PERIOD_MS)).toBe(calls.at(-1)!);
  expect(queue.take(6 * GROWTH_PERIOD_MS)).toBe(calls[0]!);
});

test("a call whose time is over is dropped before it runs, and the newest goes first from then on", () => {
  const { queue, add } = queueOf(10);
  const [late, , newest] = [add(0, { deadlineAt: 5 }), add(1), add(2)];
  expect([queue.take(5), late.end]).toEqual([newest, "late"]);
});

test("a full queue that stands sheds its oldest call of the lowest priority, and asks for a rest", () => {
  const { queue, add } = queueOf(3);
  const high = add(0, { priority: "high" });
  const oldest = add(1);
  const newer = add(2);
  const last = add(STANDING_MS + 1, { priority: "critical" });
  expect([high, newer, last].map(({ end }) => end)).toEqual([undefined, undefined, undefined]);
  expect(oldest.end).toMatchObject({
    code: "RESOURCE_EXHAUSTED",
    message: "calling m: it is busy and 3 wait already",
    data: { started: false, retryAfterMs: 250 },
  });
  expect([queue.size, queue.shedCalls]).toEqual([3, 1]);
});

test("low calls are shed as soon as they stand, however short the queue is", () => {
  const { add } = queueOf(1_000);
  const low = add(0, { priority: "low" });
  const medium = add(0);
  add(STANDING_MS);
  expect([low.end === undefined, medium.end]).toEqual([false, undefined]);
});

test("a strict queue keeps its order, and makes room only for a higher priority", () => {
  const { queue, add } = queueOf(2, true);
  const late = add(0, { deadlineAt: 1 });
  const second = add(0);
  expect(add(0).end).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  const high = add(0, { priority: "high" });
  expect([queue.take(2), queue.take(2), late.end, second.end === undefined]).toEqual([high, undefined, "late", false]);
});

test("a trickle of low calls does not lift the bound for the others", () => {
  const { queue, add } = queueOf(100);
  for (let now = 0; now < 5_000; now += 2) add(now, now % 500 === 0 ? { priority: "low" } : {});
  expect(queue.size).toBeLessThanOrEqual(STANDING_MS / 2 + 1);
});
