import { expect, mock, test } from "bun:test";
import { DAY, HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { MachineLease } from "./machine_lease.ts";

function secsAt(lease: MachineLease, wallMs: number): number {
  return lease.lengthOf("shortest", false, wallMs)! / SECOND;
}

test.each([[2.4, 5], [2.6, 9], [4, 15], [30, 15], [120, 5]])("a stall of %d s leads to %d s", (stallSecs, secs) => {
  const lease = new MachineLease(undefined, () => {});
  lease.onStall(stallSecs * SECOND, 0);
  expect(secsAt(lease, 0)).toBe(secs);
});

test("quiet days shorten the lease, and a nightly stall keeps it long", () => {
  const lease = new MachineLease({ leaseMs: 15 * SECOND, atMs: 0 }, () => {});
  expect([1, 3, 10, 400].map((days) => secsAt(lease, days * DAY))).toEqual([14, 12, 5, 5]);
  for (let days = 1; days <= 30; days++) lease.onStall(4 * SECOND, days * DAY);
  expect(secsAt(lease, 31 * DAY)).toBe(14);
});

test("a stall each minute is stored once an hour", () => {
  const store = mock();
  const lease = new MachineLease(undefined, store);
  for (let atMs = 0; atMs < 3 * HOUR; atMs += MINUTE) lease.onStall(4 * SECOND, atMs);
  expect(store).toHaveBeenCalledTimes(3);
});

test("failover_after pins the length, and an exempt worker gets the longest", () => {
  const lease = new MachineLease({ leaseMs: 9 * SECOND, atMs: 0 }, () => {});
  expect([lease.lengthOf(5000, false, 0), lease.lengthOf("shortest", true, 0)]).toEqual([5000, 15_000]);
});
