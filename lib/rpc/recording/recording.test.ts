import { afterEach, expect, jest, test } from "bun:test";
import { until } from "../testing/test_service.ts";
import {
  admitsLate,
  CHILDREN_MAX,
  LATE_SPANS_BURST,
  OpenSpan,
  SPANS_PER_PROCESS_MAX,
  SPANS_PER_SECOND_MAX,
  spansAfter,
} from "./recorded_span.ts";
import { SLOW_MS } from "./span_group.ts";
import { SpanStore } from "./span_store.ts";
import { TRACES_BURST, TraceSampler } from "./trace_sampler.ts";

const HEAD = { parent: null, kind: "handler", service: "shop", name: "buy", isStream: false } as const;
const countOf = (attempt: () => unknown): number => Array.from({ length: 5000 }, attempt).filter(Boolean).length;

afterEach(() => void jest.useRealTimers());

test("a burst of traces begins at once, then one a second, and no timer runs at rest", () => {
  jest.useFakeTimers();
  const sampler = new TraceSampler(undefined);
  expect(countOf(() => sampler.take())).toBe(TRACES_BURST);
  jest.advanceTimersByTime(2000);
  expect(countOf(() => sampler.take())).toBe(2);
  jest.advanceTimersByTime(60_000);
  expect([sampler.credit, jest.getTimerCount()]).toEqual([TRACES_BURST, 0]);
  const all = new TraceSampler("all");
  const off = new TraceSampler("off");
  expect([countOf(() => all.take()), countOf(() => off.take())]).toEqual([5000, 0]);
});

test("the children of a span, the rate of spans and the kept spans are bounded", async () => {
  const root = OpenSpan.begin(HEAD)!;
  expect(countOf(() => root.call("stock", "count"))).toBe(CHILDREN_MAX);

  const beforeMs = performance.now();
  const begun = Array.from({ length: 20_000 }, () => OpenSpan.begin(HEAD) ?? []).flat();
  expect(begun.length).toBeLessThanOrEqual(SPANS_PER_SECOND_MAX * (1 + (performance.now() - beforeMs) / 1000));

  for (const span of begun) span.end(undefined);
  root.end("INTERNAL");
  expect(spansAfter(begun[0]!.id)).toHaveLength(SPANS_PER_PROCESS_MAX);
  expect(spansAfter(begun.at(-1)!.id)).toMatchObject([{ ...HEAD, id: root.id, code: "INTERNAL" }]);
  await until(() => OpenSpan.begin(HEAD) !== undefined);
});

const OUTCOME = { service: "flood", code: "OK", durationMs: 1, isStream: false };

test("only failed and slow spans are recorded late, and each group has its own rate", () => {
  jest.useFakeTimers();
  const admitted = (fields: object): number => countOf(() => admitsLate({ ...OUTCOME, ...fields }));
  expect([{}, { code: "CANCELLED" }, { durationMs: SLOW_MS, isStream: true }].map(admitted)).toEqual([0, 0, 0]);
  expect([{ code: "UNKNOWN" }, { code: "INTERNAL" }, { code: "CANCELLED", durationMs: SLOW_MS }].map(admitted))
    .toEqual(Array(3).fill(LATE_SPANS_BURST));
});

test("a rare failure and its steps outlast ordinary spans and a frequent failure", () => {
  const store = new SpanStore(10);
  store.add({ ...OUTCOME, id: "step", parent: "rare" });
  store.add({ ...OUTCOME, id: "rare", parent: null, code: "INTERNAL" });
  for (const code of ["OK", "UNKNOWN", "OK"]) {
    for (let at = 0; at < 20; at++) store.add({ ...OUTCOME, id: `${code[0]}${at}`, parent: null, code });
  }
  expect(store.after(undefined).map(({ id }) => id).join(" ")).toBe("step rare U17 U18 U19 O15 O16 O17 O18 O19");
});

test("a reader misses no span if the request that it has read last ends again as a failure", () => {
  const store = new SpanStore(10);
  for (const id of ["read", "new", "read"]) {
    store.add({ id, parent: null, service: "web", code: "OK", durationMs: 1, isStream: false });
  }
  expect(store.after("read").map(({ id }) => id)).toEqual(["new", "read"]);
});
