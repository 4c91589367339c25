import { expect, test } from "bun:test";
import type { SpanCursors } from "../../service/agent_api/mod.ts";
import { buildTraces, LATEST_MAX, LISTED_FAILED_OR_SLOW_MAX, LISTED_MAX, ROWS_MAX, slowestOf } from "./build_traces.ts";
import { type CollectedSpan, SpanCollector, SPANS_MAX } from "./span_collector.ts";
import type { Trace } from "./trace_types.ts";

function span(id: string, parent: string | null, fields: Partial<CollectedSpan> = {}): CollectedSpan {
  const place = { service: "shop", recorder: "shop", instance: "shop@1", node: "pi" };
  return {
    id,
    parent,
    kind: "handler",
    name: id,
    isStream: false,
    startMs: 0,
    durationMs: 10,
    code: "OK",
    ...place,
    ...fields,
  };
}

function tracesOf(spans: CollectedSpan[]): Trace[] {
  return buildTraces(new Map(spans.map((one) => [one.id, one])), () => true);
}

test("a handler on a node with a wrong clock stands inside its call, and so do its own calls", () => {
  const [trace] = tracesOf([
    span("a", null, { kind: "request" }),
    span("b", "a", { startMs: 5000, durationMs: 6, node: "vps" }),
    span("c", "b", { kind: "call", startMs: 5001, durationMs: 1, code: "UNAVAILABLE" }),
  ]);
  expect(trace!.rows).toMatchObject([{ work: { offsetMs: 2, node: "vps" } }, { depth: 1, offsetMs: 3, work: null }]);
  expect(trace!.summary).toMatchObject({ durationMs: 10, code: "UNAVAILABLE", steps: 2 });
});

test("a long trace is cut, and spans in a circle make none", () => {
  const chain = Array.from({ length: SPANS_MAX }, (_, at) => span(`${at}`, `${at - 1}`, { kind: "event" }));
  const traces = tracesOf([...chain, span("a", "b"), span("b", "a")]);
  expect(traces.map(({ rows, isCut }) => [rows.length, isCut])).toEqual([[ROWS_MAX, true]]);
});

test("the list has the slowest of the latest traces, and a stream is not slow", () => {
  const spans = Array.from({ length: 300 }, (_, at) => span(`${at}`, null, { startMs: at, durationMs: 300 - at }));
  const traces = tracesOf([...spans, span("feed", null, { startMs: 300, durationMs: 1e6, isStream: true })]);
  expect(slowestOf(traces, "shop").map(({ durationMs }) => durationMs))
    .toEqual(Array.from({ length: LISTED_MAX }, (_, at) => LATEST_MAX - 1 - at));
  expect(slowestOf(traces, "bank")).toEqual([]);
});

test("the collector asks for new spans only, keeps the latest, and names a node that fails", async () => {
  const asked: SpanCursors[] = [];
  let count = 0;
  const read = (cursors: SpanCursors) => {
    asked.push(cursors);
    const spans = Array.from({ length: 4000 }, () => span(`${++count}`, null, { startMs: count }));
    return Promise.resolve([{ service: "shop", instance: "shop@1", spans }]);
  };
  const old = { id: "2", name: "old", read: () => Promise.reject(new Error("no such method")) };
  const collector = new SpanCollector(() => [{ id: "1", name: "pi", read }, old]);
  for (const nowMs of [0, 1, 1000, 2000]) await collector.collect(nowMs);
  expect(asked).toEqual([{}, { "shop@1": "4000" }, { "shop@1": "8000" }]);
  expect(collector.spans.size).toBeLessThanOrEqual(SPANS_MAX);
  expect([collector.spans.has("1"), collector.spans.has("12000"), collector.missing]).toEqual([false, true, [
    "old (UNKNOWN)",
  ]]);
});

test("an old, fast failure stays in the collector and the list, behind a flood of other failures", async () => {
  const flood = Array.from({ length: SPANS_MAX }, (_, at) => span(`${at}`, null, { startMs: at + 1, code: "UNKNOWN" }));
  const spans = [span("rare", "unrecorded", { code: "INTERNAL", durationMs: 1 }), ...flood];
  const read = () => Promise.resolve([{ service: "shop", instance: "shop@1", spans }]);
  const collector = new SpanCollector(() => [{ id: "1", name: "pi", read }]);
  await collector.collect(0);
  const listed = slowestOf(tracesOf([...collector.spans.values()].slice(0, 500)), undefined);
  expect(listed.at(-1)!.id).toBe("rare");
  expect(listed.length).toBeLessThanOrEqual(LISTED_MAX + LISTED_FAILED_OR_SLOW_MAX);
});

test("a wait and a late handler join their call, and a wait that fails is a step", () => {
  const charge = { kind: "call", service: "bank", name: "charge" } as const;
  const [trace] = tracesOf([
    span("a", null, { durationMs: 5000 }),
    span("first", "a", charge),
    span("wait-1", "a", { ...charge, startMs: 10, durationMs: 2000 }),
    span("second", "a", { ...charge, startMs: 2010, code: "INTERNAL" }),
    span("late", "a", { ...charge, kind: "handler", startMs: 2011, durationMs: 8, code: "INTERNAL" }),
    span("wait-2", "a", { ...charge, startMs: 3000, durationMs: 1000, code: "UNAVAILABLE" }),
  ]);
  expect(trace!.rows.slice(1)).toMatchObject([
    { work: null, waits: [] },
    { offsetMs: 10, durationMs: 2010, waits: [{ offsetMs: 10, durationMs: 2000 }], work: { offsetMs: 2011 } },
    { code: "UNAVAILABLE", work: null, waits: [{ offsetMs: 3000, durationMs: 1000 }] },
  ]);
});

test("a request's failed call replaces its password check, which has the same id", async () => {
  const spans = ["OK", "INTERNAL", "OK"].map((code) => span("request", null, { kind: "request", code }));
  const read = () => Promise.resolve([{ service: "gateway", instance: "gateway@1", spans }]);
  const collector = new SpanCollector(() => [{ id: "1", name: "pi", read }]);
  await collector.collect(0);
  expect(collector.spans.get("request")!.code).toBe("INTERNAL");
});
