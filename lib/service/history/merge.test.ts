import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { KnownEntry } from "./entry.ts";
import { mergeHistories } from "./merge.ts";

function seen(kind: "node-lost" | "node-back", seconds: number): KnownEntry {
  return { at: new Date(seconds * SECOND), kind, key: kind, node: "bob", text: kind, isObserved: true };
}

test("an event that several nodes saw is one line, and its repeat another", () => {
  const lines = mergeHistories([
    { node: "vps", entries: [seen("node-lost", 1), seen("node-lost", 20), seen("node-lost", 500)] },
    { node: "ann", entries: [seen("node-lost", 2), seen("node-lost", 19), seen("node-lost", 900)] },
  ]);
  expect(lines.map(({ at, seenBy }) => `${at.getTime() / SECOND} ${seenBy}`)).toEqual([
    "1 ann,vps",
    "19 ann,vps",
    "500 vps",
    "900 ann",
  ]);
});

test("a return has the node's own cause, and none if that node was not asked", () => {
  const vps = { node: "vps", entries: [seen("node-lost", 1), { ...seen("node-back", 9), lengthMs: 8 * SECOND }] };
  const started = { ...seen("node-back", 10), kind: "node-started", text: "a power cut", isObserved: false };
  expect(mergeHistories([vps, { node: "bob", entries: [started] }])).toMatchObject([{}, {
    text: "a power cut",
    lengthMs: 8 * SECOND,
  }]);
  expect(mergeHistories([vps, { node: "bob", entries: [] }])[1]?.text).toContain("the network was cut");
  expect(mergeHistories([vps])[1]?.text).toBe("node-back");
});

test("a return is taken neither for an earlier start nor for a later one", () => {
  const starts = [0, 20].map((seconds) => ({ ...seen("node-back", seconds), kind: "node-started", isObserved: false }));
  const lines = mergeHistories([
    { node: "bob", entries: starts },
    { node: "vps", entries: [seen("node-lost", 5), seen("node-back", 9)] },
    { node: "ann", entries: [seen("node-lost", 15), seen("node-back", 21)] },
  ]);
  expect(lines.map(({ kind }) => kind).join()).toBe("node-started,node-lost,node-back,node-lost,node-started");
});

test("a return is not taken for a later start if the node has recorded something in between", () => {
  const vps = { node: "vps", entries: [seen("node-lost", 1), { ...seen("node-back", 25), lengthMs: 24 * SECOND }] };
  const started = { ...seen("node-back", 118), kind: "node-started", isObserved: false };
  const between = { at: new Date(60 * SECOND), kind: "deploy", text: "" };
  const lines = mergeHistories([vps, { node: "bob", entries: [between, started] }]);
  expect(lines.map(({ kind }) => kind).join()).toBe("node-lost,node-back,deploy,node-started");
  expect(lines.map(({ lengthMs }) => lengthMs)).toEqual([undefined, 24 * SECOND, undefined, undefined]);
});

test("an outage counts from the first node that noticed it", () => {
  const [line] = mergeHistories([
    { node: "ann", entries: [{ ...seen("node-back", 10), lengthMs: 4 * SECOND }] },
    { node: "vps", entries: [{ ...seen("node-back", 11), lengthMs: 9 * SECOND }] },
  ]);
  expect(line?.lengthMs).toBe(9 * SECOND);
});

test("a move back separates two moves in the same direction", () => {
  const move = (key: string, at: number): KnownEntry => ({ at: new Date(at), kind: "move", key, text: "" });
  expect(mergeHistories([
    { node: "ann", entries: [move("move bob ann", 1), move("move ann bob", 2)] },
    { node: "vps", entries: [move("move bob ann", 3)] },
  ])).toHaveLength(3);
});
