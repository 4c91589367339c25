import { expect, test } from "bun:test";
import { seededRandom } from "../../../base/mod.ts";
import { HelloHandler, isChosenToConnect, PENDING_HELLOS_MAX, type ReceivedHello } from "./hello_handler.ts";
import type { NodeRecord } from "../node_record/node_record.ts";

const known = new Set<string>();

function helloHandler(): HelloHandler {
  known.clear();
  return new HelloHandler(({ nodeId }) => known.has(nodeId), () => 0.5);
}

function heard(nodeId: string, more: Partial<ReceivedHello> = {}): ReceivedHello {
  const record = { nodeId } as NodeRecord;
  return { record, from: { host: "192.0.2.7", port: 1 }, wantsAnswer: true, isMulticast: true, ...more };
}

test("a newcomer is answered after a time that grows with the number of members, then connected to if it did not come", () => {
  const action = helloHandler();
  action.hear(heard("ada"), 100, 0);
  expect(action.nextAtMs).toBe(1000);
  expect(action.take(999)).toEqual([]);
  expect(action.take(1000).map(({ kind }) => kind)).toEqual(["answer"]);
  expect(action.nextAtMs).toBe(2500);
  expect(action.take(2500).map(({ kind }) => kind)).toEqual(["connect"]);
  expect(action.nextAtMs).toBe(Infinity);
});

test("a newcomer that became known meanwhile is left alone, before the answer and after", () => {
  const action = helloHandler();
  action.hear(heard("ada"), 100, 0);
  known.add("ada");
  expect(action.take(1000)).toEqual([]);
  known.clear();
  action.hear(heard("ada"), 1, 2000);
  expect(action.take(3000).map(({ kind }) => kind)).toEqual(["answer"]);
  known.add("ada");
  expect(action.take(9000)).toEqual([]);
});

test("a known node that repeats its hello does not know us, and is connected to", () => {
  const action = helloHandler();
  known.add("ada");
  const kindsAt = (nowMs: number): string[] => {
    action.hear(heard("ada", { wantsAnswer: false, isMulticast: false }), 2, nowMs);
    return action.take(nowMs).map(({ kind }) => kind);
  };
  expect([0, 60_000, 61_000].map(kindsAt)).toEqual([[], [], ["connect"]]);
});

test("the wait is bounded however many members there are", () => {
  const action = helloHandler();
  action.hear(heard("ada"), 10_000, 0);
  expect(action.nextAtMs).toBe(1500);
});

test("who answers is connected to at once, unless it is known", () => {
  const action = helloHandler();
  action.hear(heard("ada", { wantsAnswer: false }), 1, 5);
  expect(action.take(5).map(({ kind }) => kind)).toEqual(["connect"]);
  known.add("bob");
  action.hear(heard("bob", { wantsAnswer: false }), 1, 5);
  expect(action.nextAtMs).toBe(Infinity);
});

test("a known member that says hello to all is left alone; one that dials this node does not know it, and is answered", () => {
  const action = helloHandler();
  known.add("ada");
  action.hear(heard("ada"), 5, 0);
  expect(action.nextAtMs).toBe(Infinity);
  action.hear(heard("ada", { isMulticast: false }), 5, 0);
  expect(action.take(0).map(({ kind }) => kind)).toEqual(["answer"]);
  expect(action.take(9000), "it is known: nobody connects to it").toEqual([]);
});

test("one hello of each newcomer is pending, and a bounded number altogether", () => {
  const action = helloHandler();
  for (let index = 0; index < 3 * PENDING_HELLOS_MAX; index++) {
    action.hear(heard(`n${index}`), 1, 0);
    action.hear(heard(`n${index}`), 1, 0);
  }
  expect(action.take(10)).toHaveLength(PENDING_HELLOS_MAX);
});

test("a node behind a router does not wait for a restarted member to connect", () => {
  const handler = new HelloHandler(() => false, () => 0.5, () => true);
  handler.hear(heard("vps", { isMulticast: false }), 3, 0);
  expect([...handler.take(0), ...handler.take(0)].map(({ kind }) => kind)).toEqual(["answer", "connect"]);
});

test("a newcomer connects to four of the members that answer, and to more only while it does not know them", () => {
  const action = helloHandler();
  const members = [..."abcdefgh"];
  for (const id of members) action.hear(heard(id, { wantsAnswer: false, isMulticast: false }), 1, 0);
  expect(action.take(0)).toHaveLength(4);
  expect(action.take(1000)).toHaveLength(1);
  for (const id of members) known.add(id);
  expect(action.take(2000)).toEqual([]);
  expect(action.nextAtMs).toBe(Infinity);
});

test("unreachable nodes that repeat their hellos do not take all connections", () => {
  const handler = new HelloHandler(() => false, seededRandom(1));
  const connected: string[] = [];
  for (let nowMs = 0; nowMs < 30_000; nowMs += 250) {
    const senders = nowMs % 1000 === 0 ? ["ada", "bob"] : nowMs === 10_500 ? ["cy"] : [];
    for (const id of senders) handler.hear(heard(id, { wantsAnswer: false, isMulticast: false }), 1, nowMs);
    connected.push(...handler.take(nowMs).map(({ heard }) => heard.record.nodeId));
  }
  expect(connected).toContain("cy");
});

test.each([[5, true, 5], [100, true, 8], [100, false, 100]])(
  "of %d members that hear a hello (multicast: %p), %d connect",
  (live, isMulticast, count) => {
    const draws = Array.from({ length: live }, (_, index) => (index + 0.5) / live);
    expect(draws.filter((draw) => isChosenToConnect(heard("ada", { isMulticast }), live, draw))).toHaveLength(count);
  },
);
