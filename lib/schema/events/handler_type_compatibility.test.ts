import { expect, test } from "bun:test";
import type { Type } from "../types/schema.ts";
import { bigint, literal, number, object, string, union } from "../testing/type_builders.ts";
import { eventKey, isForHandler } from "./event_routing_key.ts";
import { misfits } from "./handler_type_compatibility.ts";
import { handlingOf, type WrittenOptions } from "./handler_options.ts";
import { parseServiceEvents, readPeerEvents } from "./parse_events.ts";

function breaks(published: Type, taken: Type, options: WrittenOptions = {}): string[] {
  return misfits({ type: published, types: {} }, {
    ...handlingOf({ ...options, on: "a" }),
    takes: { type: taken, types: {} },
  });
}

test("a handler may take fewer fields than are published, and neither more nor others", () => {
  const published = object({ protocol: string, amount: number });
  expect(breaks(published, object({ protocol: string, "note?": string }))).toEqual([]);
  expect(breaks(published, object({ amount: string, chain: string }))).toEqual([
    "chain: the handler requires a property that the publisher does not send",
    "amount: the publisher sends number, the handler expects string",
  ]);
});

test("a handler with only has to take just the events of its keys", () => {
  const aave = object({ protocol: literal("aave"), rate: number });
  const published = union(aave, object({ protocol: literal("curve"), pool: string }));
  const sharded = (...only: (string | number)[]) => ({ shardBy: "protocol", only });
  expect(breaks(published, aave)).not.toEqual([]);
  expect(breaks(published, aave, sharded("aave"))).toEqual([]);
  expect(breaks(published, object({ protocol: string, rate: number }), sharded("aave", "curve"))).toHaveLength(1);
  expect(breaks(published, object({ protocol: string, other: string }), sharded("maker"))).toEqual([]);
  expect(breaks(object({ protocol: string, rate: number }), aave, sharded("aave"))).toEqual([]);
  expect(breaks(object({ protocol: bigint }), object({ protocol: bigint }), sharded(1, 2))).toEqual([]);
  expect(breaks(object({ protocol: number }), object({ protocol: string }), sharded("aave"))).toHaveLength(1);
});

test("the key of an event is its field, or the range of it", () => {
  const ranged = { shardBy: "order.total", ranges: [100, 1000] };
  const keys = [-1, 99.9, 100, 999n, 1000].map((total) => eventKey(ranged, { order: { total } }));
  expect(keys).toEqual(["range 0", "range 0", "range 1", "range 1", "range 2"]);
  expect(eventKey({ shardBy: "id" }, { id: 5n })).toBe(eventKey({ shardBy: "id" }, { id: 5 })!);
  expect(eventKey({}, { id: 5 })).toBeUndefined();
  const only = { shardBy: "id", only: ["5"] };
  expect([{ id: 5 }, { id: 6 }, {}, null].map((event) => isForHandler(only, event))).toEqual([
    true,
    false,
    false,
    false,
  ]);
});

test("events from outside are read back as they were written, and checked", () => {
  const handling = handlingOf({ on: "a", shardBy: "id", only: [1n], needs: { cpu: "low", memory: "1GB" } });
  const takes = { type: object({ id: bigint }), types: {} };
  const events = { handles: { take: { ...handling, takes } }, publishes: { a: takes } };
  const parsed = (take: object) =>
    parseServiceEvents({ ...events, handles: { take: { ...handling, takes, ...take } } });
  expect(parsed({ ofLaterVersion: 1 })).toEqual(events);
  expect(() => parsed({ retries: -1 })).toThrow("events.handles.take: retries: expected");
  expect(() => parsed({ on: undefined })).toThrow("events.handles.take.on");
  expect(() => parsed({ shardBy: undefined })).toThrow("only means nothing");
  expect(() => parsed({ takes: { type: { kind: "ref", name: "Gone" }, types: {} } })).toThrow("Gone");
  expect(() => parseServiceEvents({ handles: {}, publishes: { "a b": takes } })).toThrow("expected a name");
  expect(() => parseServiceEvents(null)).toThrow("events");
});

test("of another node's events, only the unreadable parts are left out", () => {
  const sound = { on: "a", shardBy: "id", only: ["1"], order: "key", priority: "medium", retries: 2 };
  const later = { type: { kind: "ofLaterVersion" }, types: {} };
  const handles = { sound, odd: { ...sound, priority: "idle", takes: later }, lost: { on: 5 } };
  const problems: string[] = [];
  const events = readPeerEvents(JSON.stringify({ handles, publishes: { a: later } }), (one) => problems.push(one));
  expect<unknown>(events).toEqual({ handles: { sound, odd: sound }, publishes: {} });
  expect(problems).toHaveLength(4);
  for (const text of ["", "null", "{}"]) expect(readPeerEvents(text)).toEqual({ handles: {}, publishes: {} });
});
