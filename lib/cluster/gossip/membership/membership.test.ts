import { expect, test } from "bun:test";
import { MINUTE, SECOND, seededRandom } from "../../../base/mod.ts";
import { Membership } from "./mod.ts";
import { BROADCAST_BYTES_MAX, BROADCASTS_MAX, GONE_ASKERS, RECORD_BYTES_MAX } from "./protocol_limits.ts";
import { idOf, readFakeRecord } from "./testing/fake_record.ts";
import {
  addressOf,
  aliveOf,
  changesIn,
  messagesIn,
  packetOf,
  sentIn,
  SingleNodeHarness,
} from "./testing/single_node_harness.ts";

test("a node that knows nobody asks for no tick and sends nothing", () => {
  const harness = new SingleNodeHarness();
  harness.core.broadcast("key", new Uint8Array(3), harness.nowMs);
  expect(harness.core.nextAtMs).toBe(Infinity);
  expect(harness.core.tick(harness.nowMs + MINUTE)).toEqual([]);
  expect(harness.core.members()).toMatchObject([{ id: idOf(0), state: "alive", address: addressOf(0) }]);
});

test("at rest nothing but probes is sent and nothing wakes it for gossip", () => {
  const harness = new SingleNodeHarness().know(5);
  let ticks = 0;
  for (const endMs = harness.nowMs + 20 * SECOND; harness.core.nextAtMs < endMs; ticks++) {
    harness.nowMs = Math.max(harness.nowMs, harness.core.nextAtMs);
    for (const { sequence } of messagesIn(harness.core.tick(harness.nowMs), "ping")) {
      harness.hear({ kind: "ack", sequence });
    }
  }
  expect(harness.core.stats.packetsOut).toBe(20);
  expect(ticks).toBeLessThan(25);
});

test("a broadcast reaches others as often as rumours are told; a later one with its key replaces it", () => {
  const harness = new SingleNodeHarness().know(5);
  harness.core.broadcast("a", new Uint8Array([1]), harness.nowMs);
  harness.core.broadcast("a", new Uint8Array([2]), harness.nowMs);
  harness.core.broadcast("b", new Uint8Array([3]), harness.nowMs);
  const told = messagesIn(harness.pass(10 * SECOND), "broadcast").map(({ payload }) => payload[0]);
  expect(told.toSorted()).toEqual([2, 2, 2, 2, 3, 3, 3, 3]);
  expect(harness.hear({ kind: "broadcast", payload: new Uint8Array([9]) })).toEqual([
    { kind: "broadcast", payload: new Uint8Array([9]), from: addressOf(99) },
  ]);
});

test("a broadcast may be so long and no longer, and so many wait and no more", () => {
  const harness = new SingleNodeHarness().know(5);
  const longest = new Uint8Array(BROADCAST_BYTES_MAX);
  harness.core.broadcast("longest", longest, harness.nowMs);
  expect(messagesIn(harness.pass(2 * SECOND), "broadcast").length).toBe(4);
  expect(() => harness.core.broadcast("longer", new Uint8Array(BROADCAST_BYTES_MAX + 1), 0)).toThrow(
    "broadcasting longer: the payload has 901 bytes; expected at most 900",
  );
  for (let index = 0; index < BROADCASTS_MAX + 3; index++) {
    harness.core.broadcast(`${index}`, new Uint8Array(1), harness.nowMs);
  }
  expect(harness.core.stats.broadcastsDropped).toBe(3);
});

test("a node that leaves says so, stops probing, and has left when all was told", () => {
  const harness = new SingleNodeHarness().know(9);
  const goodbye = messagesIn(harness.core.leave(harness.nowMs), "left");
  const expected = { kind: "left", id: idOf(0), incarnation: 0 } as const;
  expect(goodbye).toEqual([expected, expected, expected]);
  expect(harness.core.hasLeft).toBe(false);
  const effects = harness.pass(60 * SECOND);
  expect(messagesIn(effects, "ping")).toEqual([]);
  expect(harness.core.hasLeft).toBe(true);
  expect(harness.core.nextAtMs).toBe(Infinity);
  harness.hear({ kind: "failed", id: idOf(0), incarnation: 0 }, aliveOf(0, 5));
  expect(harness.core.incarnation).toBe(0);
  expect(harness.core.member(idOf(0))?.state).toBe("left");
});

test("a node that leaves tells its newest record as well, if others may not have it: of an unknown one they believe nothing", () => {
  const harness = new SingleNodeHarness().know(3);
  harness.pass(60 * SECOND);
  harness.hear({ kind: "suspect", id: idOf(0), incarnation: harness.core.incarnation, from: idOf(1) });
  const { incarnation } = harness.core;
  const effects = [...harness.core.leave(harness.nowMs), ...harness.pass(10 * SECOND)];
  expect(messagesIn(effects, "left")).toContainEqual({ kind: "left", id: idOf(0), incarnation });
  expect(messagesIn(effects, "alive")).toContainEqual(aliveOf(0, incarnation));
});

test("a goodbye is told to the living only: failed members would use up its few tellings", () => {
  const harness = new SingleNodeHarness().know(3);
  harness.hear({ kind: "failed", id: idOf(2), incarnation: 0 }, { kind: "failed", id: idOf(3), incarnation: 0 });
  const sent = sentIn([...harness.core.leave(harness.nowMs), ...harness.pass(10 * SECOND)]);
  expect(new Set(sent.map(({ to }) => to))).toEqual(new Set([addressOf(1)]));
  expect(harness.core.hasLeft).toBe(true);
});

test("a node alone has left at once", () => {
  const harness = new SingleNodeHarness();
  harness.core.leave(harness.nowMs);
  expect(harness.core.hasLeft).toBe(true);
});

test("what a node says anew of itself is told at a new incarnation", () => {
  const harness = new SingleNodeHarness({}, 3).know(2);
  harness.moveTo("10.1.1.1:7");
  harness.core.updateSelf(harness.nowMs);
  expect(messagesIn(harness.pass(1 * SECOND), "alive")).toContainEqual(aliveOf(0, 4, "10.1.1.1:7"));
  expect(harness.core.member(idOf(0))?.address).toBe("10.1.1.1:7");
});

test("everything is compared with a live member now and then, and a failed one is tried again", () => {
  const harness = new SingleNodeHarness().know(2);
  harness.hear({ kind: "failed", id: idOf(2), incarnation: 0 });
  const pairs = harness.pass(5 * MINUTE).filter((effect) => effect.kind === "push_pull");
  expect(pairs).toContainEqual({ kind: "push_pull", with: idOf(2), address: addressOf(2) });
  expect(pairs.length).toBeWithin(8, 25);
});

test("a failed member is told rumours for a while, so that it can refute; one that left is not", () => {
  const harness = new SingleNodeHarness({ gossipToTheDeadMs: 10 * SECOND }).know(2);
  const hearsRumour = (number: number) => {
    harness.core.broadcast("news", new Uint8Array(1), harness.nowMs);
    return sentIn(harness.pass(3 * SECOND)).some(({ to, messages }) =>
      to === addressOf(number) && messages.some(({ kind }) => kind === "broadcast")
    );
  };
  harness.hear({ kind: "failed", id: idOf(2), incarnation: 0 });
  expect([hearsRumour(2), hearsRumour(1)]).toEqual([true, true]);
  harness.pass(5 * SECOND);
  expect(hearsRumour(2)).toBe(false);
  harness.hear({ kind: "left", id: idOf(2), incarnation: 0 });
  expect(hearsRumour(2)).toBe(false);
});

test("a node that was alone for long begins its rounds when it meets somebody, and has not lost that time", () => {
  const harness = new SingleNodeHarness();
  harness.nowMs += 60 * MINUTE;
  harness.know(5);
  const startMs = harness.nowMs;
  harness.passUntil("ping");
  expect(harness.nowMs).toBeGreaterThan(startMs);
  expect(harness.core.stats.lapses).toBe(0);
});

test("who failed or left is forgotten after its time", () => {
  const harness = new SingleNodeHarness({ goneKeptMs: 1 * MINUTE }).know(3);
  harness.hear({ kind: "failed", id: idOf(2), incarnation: 0 });
  harness.pass(50 * SECOND);
  expect(harness.state(2)).toBe("failed");
  expect(changesIn(harness.pass(60 * SECOND))).toContainEqual(["removed", 2]);
  expect(harness.state(2)).toBeUndefined();
});

test("digests are equal where the same members live, whatever else is remembered", () => {
  const one = new SingleNodeHarness().know(5);
  const other = new SingleNodeHarness().know(5);
  expect(one.core.digest()).toEqual(other.core.digest());
  one.hear({ kind: "suspect", id: idOf(2), incarnation: 0, from: idOf(1) });
  expect(one.core.digest()).toEqual(other.core.digest());
  one.hear(aliveOf(2, 1));
  expect(one.core.digest()).not.toEqual(other.core.digest());
  other.hear(aliveOf(2, 1));
  expect(one.core.digest()).toEqual(other.core.digest());
  one.hear({ kind: "failed", id: idOf(2), incarnation: 1 });
  expect(one.core.digest()).not.toEqual(other.core.digest());
});

test("a state carries all that is believed to who knows nothing", () => {
  const one = new SingleNodeHarness().know(3);
  one.hear({ kind: "suspect", id: idOf(3), incarnation: 0, from: idOf(1) });
  const other = new SingleNodeHarness();
  const effects = other.core.merge(one.core.state(), other.nowMs);
  expect(changesIn(effects)).toEqual([["joined", 1], ["joined", 2], ["joined", 3], ["suspected", 3]]);
  expect(changesIn(other.core.merge(one.core.state(), other.nowMs))).toEqual([]);
});

test("records and payloads are kept apart from the packets they came in", () => {
  const harness = new SingleNodeHarness().know(1);
  const packet = packetOf(aliveOf(2), { kind: "broadcast", payload: new Uint8Array([7]) });
  const effects = harness.core.receive(addressOf(2), packet, harness.nowMs);
  packet.fill(0xff);
  expect(harness.core.member(idOf(2))?.record).toEqual(aliveOf(2).record);
  expect(effects).toContainEqual({ kind: "broadcast", payload: new Uint8Array([7]), from: addressOf(2) });
});

test("packets from what is no address, or of another version, are counted and ignored", () => {
  const harness = new SingleNodeHarness().know(1);
  const packet = packetOf({ kind: "ping", sequence: 1, target: idOf(0) });
  for (const from of ["", "a b", "\n", "x".repeat(65)]) {
    expect(harness.core.receive(from, packet, harness.nowMs)).toEqual([]);
  }
  packet[0] = 9;
  expect(harness.core.receive(addressOf(1), packet, harness.nowMs)).toEqual([]);
  expect(harness.core.stats.refused.malformed).toBe(5);
});

test("the longest record fits into a packet beside a ping", () => {
  const text = (incarnation: number) => `${idOf(2).slice(0, 8)} ${incarnation} ${addressOf(2)} `;
  const record = new TextEncoder().encode(text(1).padEnd(RECORD_BYTES_MAX, "s"));
  const harness = new SingleNodeHarness({ packetBytesMax: 1_150 }).know(3);
  expect(changesIn(harness.hear({ kind: "alive", id: idOf(2), incarnation: 1, record }))).toEqual([["updated", 2]]);
  expect(messagesIn(harness.pass(1 * SECOND), "alive").map((alive) => alive.record.length)).toContain(RECORD_BYTES_MAX);
});

test("a record of this node that nobody would take is a mistake of who makes it", () => {
  const make = (record: Uint8Array) => () =>
    new Membership({ id: idOf(0), record: () => record }, {}, seededRandom(1), readFakeRecord, 0);
  expect(make(new Uint8Array(RECORD_BYTES_MAX + 1))).toThrow("this node's record has 1025 bytes; expected 1 to 1024");
  expect(make(new Uint8Array(0))).toThrow("has 0 bytes");
  expect(make(new Uint8Array(5))).toThrow("is refused by its own reader");
});

test("a member that others say has failed or left is asked, and is a member again when it says so", () => {
  for (const kind of ["failed", "left"] as const) {
    const harness = new SingleNodeHarness().know(3);
    const gone = { kind, id: idOf(2), incarnation: 0 };
    const asked = sentIn(harness.hear(gone)).filter(({ to }) => to === addressOf(2));
    expect(asked.flatMap(({ messages }) => messages)).toContainEqual(gone);
    expect(harness.core.member(idOf(2))?.state).toBe(kind);
    harness.hear(aliveOf(2, 1));
    expect(harness.core.member(idOf(2))?.state).toBe("alive");
  }
});

test("a member that is held for gone and speaks is told so, and one that lives is not", () => {
  const harness = new SingleNodeHarness().know(3);
  const gone = { kind: "left", id: idOf(2), incarnation: 0 } as const;
  harness.hear(gone);
  const told = (number: number) =>
    messagesIn(harness.core.hasSpoken(idOf(number), addressOf(9), harness.nowMs), "left");
  expect(told(2)).toContainEqual(gone);
  expect([told(1), told(50)]).toEqual([[], []]);
});

test("of many nodes that hear that a member has gone some ask it, not all", () => {
  let asking = 0;
  const nodes = 200;
  for (let number = 0; number < nodes; number++) {
    const harness = new SingleNodeHarness({}, 0, undefined, number).know(nodes);
    const sent = sentIn(harness.hear({ kind: "left", id: idOf(2), incarnation: 0 }));
    if (sent.some(({ to }) => to === addressOf(2))) asking++;
  }
  expect(asking).toBeGreaterThan(0);
  expect(asking).toBeLessThanOrEqual(4 * GONE_ASKERS);
});
