import { expect, spyOn, test } from "bun:test";
import { type RecordedSpan, spansAfter, TraceSampler, WAIT_MS_MIN } from "../recording/mod.ts";
import { TestFleet } from "./testing/test_fleet.ts";

const requestId = "0123456789abcdef";

/** The spans of a gateway's unsampled call of a handler that runs `answer`. */
async function spansOf(answer: () => unknown, mode?: string): Promise<RecordedSpan[]> {
  await using fleet = new TestFleet();
  fleet.start(1, { answer, server: { sampler: new TraceSampler(mode) } });
  const lastId = spansAfter(undefined).at(-1)?.id;
  await Promise.allSettled([fleet.open({ callerService: "gateway" }).call("once", [0], { requestId })]);
  return spansAfter(lastId);
}

test("an unsampled call is recorded only if it fails, with its earlier calls and the callee that failed", async () => {
  await using callee = new TestFleet();
  const answer = (isBad: unknown): unknown => isBad ? Promise.reject(new Error("sold out")) : 0;
  callee.start(1, { answer, server: { sampler: new TraceSampler(undefined) } });
  const client = await callee.connect();
  expect(await spansOf(() => client.call("once", [false]))).toEqual([]);
  expect(await spansOf(() => answer(true), "off")).toEqual([]);

  const spans = await spansOf(async () => {
    await client.call("once", [false]);
    await client.call("once", [true]);
  });
  const parent = spans.at(-1)?.id;
  expect(spans.filter(({ id }) => !id.startsWith("wait-"))).toMatchObject([
    { kind: "handler", parent, code: "UNKNOWN" },
    { kind: "call", parent, code: "OK" },
    { kind: "call", parent, code: "UNKNOWN" },
    { kind: "handler", parent: requestId, code: "UNKNOWN" },
  ]);
});

test("a call that reaches no instance is recorded as a wait", async () => {
  await using away = new TestFleet();
  const spans = await spansOf(() => away.open().call("safe", [0], { timeoutMs: 1 }));
  expect(spans).toMatchObject([{ id: expect.stringMatching(/^wait-/), name: "safe" }, { kind: "handler" }]);
});

test("a call that an instance has failed is no failed wait, however slow its process is", async () => {
  await using callee = new TestFleet();
  callee.start(1, { answer: () => Promise.reject(new Error("sold out")) });
  const client = await callee.connect();
  const spans = await spansOf(async () => {
    let nowMs = performance.now();
    using _clock = spyOn(performance, "now").mockImplementation(() => nowMs += 2 * WAIT_MS_MIN);
    await client.call("once", [0]);
  });
  expect(spans.filter(({ kind, code }) => kind === "call" && code !== "OK")).toHaveLength(1);
});
