import { expect, test } from "bun:test";
import { seededRandom } from "../../../base/mod.ts";
import { decodeDemand, type Demand, DEMAND_BYTES, encodeDemand, nextRecord } from "./demand_record.ts";
import { amounts } from "./scaling_policy.ts";
import { type Member, sharesOf } from "./node_shares.ts";
import { QUIET } from "./testing/single_node_harness.ts";

function members(...demands: (Partial<Demand> & { base?: number })[]): Member[] {
  return demands.map(({ base = 0, ...demand }, index) => (
    { node: `n${index}`, base, capacity: 1, demand: { ...QUIET, ...demand } }
  ));
}

test("new instances go to the free cores, within each node's headroom", () => {
  expect(sharesOf(members({ weight: 3 }, { weight: 1 }), 8, 100)).toEqual([6, 2]);
  expect(sharesOf(members({ weight: 3, room: 1 }, { weight: 1 }), 8, 8)).toEqual([1, 7]);
  expect(sharesOf(members({ room: 1 }, { room: 0 }), 8, 100)).toEqual([1, 0]);
});

test("other weights move no instance", () => {
  expect(sharesOf(members({ extra: 5, weight: 0 }, { extra: 1, weight: 8 }), 6, 100)).toEqual([5, 1]);
});

test("the slowest node loses instances first, but none that the placement gave it", () => {
  const nodes = members({ extra: 4 }, { extra: 2, latencyMs: 90, base: 2 });
  expect([7, 6, 4].map((total) => sharesOf(nodes, total, 100))).toEqual([[4, 3], [4, 2], [2, 2]]);
});

test("the shares are the same whichever starts a node has heard of", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 200; round++) {
    const before = Array.from({ length: 6 }, () => ({ extra: Math.floor(random() * 5), weight: random() * 4 }));
    const total = Math.floor(random() * 40);
    const shares = sharesOf(members(...before), total, 40);
    const partly = before.map((one, index) => random() < 0.5 ? one : { ...one, extra: shares[index]! });
    expect(sharesOf(members(...partly), total, 40)).toEqual(shares);
  }
});

test("a record survives its encoding, and a broken one is refused", () => {
  const demand = { ...QUIET, calm: amounts((metric) => metric.length), wanted: 7, isCrashLooping: true };
  const bytes = encodeDemand(demand);
  expect(DEMAND_BYTES).toBe(66);
  expect(decodeDemand(Uint8Array.of(...bytes, 9))).toEqual(demand);
  expect(decodeDemand(bytes.subarray(1))).toBeUndefined();
  expect(decodeDemand(bytes.with(3, 0xff))).toBeUndefined();
  for (const weight of [NaN, -1]) expect(decodeDemand(encodeDemand({ ...demand, weight }))).toBeUndefined();
});

test("a record is published again only when something has changed that matters", () => {
  const policy = { min: 1, max: 9, targets: { rps: 100 }, cooldownMs: 0 };
  const after = (change: Partial<Demand>) => nextRecord(QUIET, { ...QUIET, ...change }, policy);
  expect(after({ weight: 1.2, room: 90, alarm: { ...QUIET.alarm, rps: 1, cpu: 3 } })).toBe(QUIET);
  expect(after({ alarm: { ...QUIET.alarm, rps: 5 }, weight: 1.2 })).toMatchObject({ alarm: { rps: 5 }, weight: 1 });
  expect(after({ room: 0 }).room).toBe(0);
  const record = after({ weight: 3.1, latencyMs: 0.1 });
  expect(decodeDemand(encodeDemand(record))).toEqual(record);
});
