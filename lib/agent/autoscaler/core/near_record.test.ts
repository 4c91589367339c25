import { expect, test } from "bun:test";
import { seededRandom, sum } from "../../../base/mod.ts";
import { NOTE_BYTES_MAX } from "../../../fleet/core/mod.ts";
import { groupedCallers } from "./caller_groups.ts";
import { decodeDemand, DEMAND_BYTES, encodeDemand } from "./demand_record.ts";
import { CALLERS_MAX, decodeNear, encodeNear, type NearRecord } from "./near_record.ts";
import { QUIET } from "./testing/single_node_harness.ts";

const idOf = (index: number): string => index.toString(16).padStart(8, "0");
const FULL: NearRecord = {
  isEligible: true,
  replica: { state: "running", cause: { node: idOf(1), rate: 40, from: idOf(2), beforeMs: 180, afterMs: 4 } },
  callers: Array.from({ length: CALLERS_MAX }, (_, index) => ({ node: idOf(index), rate: index + 0.5 })),
};

test("the longest record fits into a note, and is read as it was written", () => {
  const demand = { ...QUIET, extra: 2, near: FULL };
  expect(encodeDemand(demand).length).toBeLessThanOrEqual(NOTE_BYTES_MAX);
  expect(decodeDemand(encodeDemand(demand))).toEqual(demand);
});

test("a node that does not know near counts the replica as an instance for the load", () => {
  const bytes = encodeDemand({ ...QUIET, near: FULL });
  expect(decodeDemand(bytes.subarray(0, DEMAND_BYTES))).toEqual({ ...QUIET, extra: 1 });
});

test("a damaged record is dropped, or has only figures that can be used", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 500; round++) {
    const bytes = encodeNear(FULL).map((byte) => random() < 0.03 ? random() * 256 : byte);
    const { replica, callers = [] } = decodeNear(bytes.subarray(0, bytes.length - Math.floor(random() ** 8 * 20))) ??
      {};
    const { rate = 0, beforeMs = 0, afterMs = 0 } = replica?.cause ?? {};
    const figures = [rate, beforeMs, afterMs, ...callers.map(({ rate }) => rate)];
    expect(figures.every((figure) => figure >= 0 && figure < Infinity)).toBe(true);
  }
});

test("many callers are grouped by their distance, and no call is left out", () => {
  const callers = Array.from({ length: 100 }, (_, index) => ({ node: idOf(index), rate: index === 99 ? 1 : 10 }));
  const placeOf = (node: string): number => node === idOf(99) ? 5000 : parseInt(node, 16);
  const grouped = groupedCallers(callers, (a, b) => Math.abs(placeOf(a) - placeOf(b)));
  expect(grouped).toHaveLength(CALLERS_MAX);
  expect(sum(grouped.map(({ rate }) => rate))).toBe(991);
  expect(grouped).toContainEqual({ node: idOf(99), rate: 1 });
});
