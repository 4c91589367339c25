import { afterEach, expect, jest, test } from "bun:test";
import { until } from "../testing/test_service.ts";
import { CHILDREN_MAX, OpenSpan, SPANS_PER_PROCESS_MAX, SPANS_PER_SECOND_MAX, spansAfter } from "./recorded_span.ts";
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
  const [all, off] = [new TraceSampler("all"), new TraceSampler("off")];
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
