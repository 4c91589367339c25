/** The renewer's other behaviour is tested against the real store, in `partitions.test.ts`. */
import { expect, mock, test } from "bun:test";
import type { Permit } from "../../host/home/mod.ts";
import { LEASE_MS, LeaseRenewer, PERMIT_MS } from "./lease_renewer.ts";

const RENEWED = { key: { lease: 3, fence: 7, owner: "attic" }, granted: { lease: 3, leaseMs: LEASE_MS } };

test("an early renewal is not satisfied by a request that was already in flight", () => {
  const slot = { write() {}, setSoleCopy() {}, isBounded: () => true, vacate: () => false, clear() {} };
  const renewer = new LeaseRenewer(slot, { lease: 3, fence: 7, untilMs: PERMIT_MS });
  renewer.isWanted = true;
  expect(renewer.next(100)).toEqual({ kind: "renew", lease: 3 });
  renewer.renewEarly(200);
  renewer.onReply(RENEWED, 300);
  expect([renewer.owesRenewal, renewer.next(300)]).toEqual([true, { kind: "renew", lease: 3 }]);
  renewer.onReply(RENEWED, 400);
  expect([renewer.owesRenewal, renewer.next(400)]).toEqual([false, undefined]);
  renewer.renewEarly(500);
  expect([renewer.owesRenewal, renewer.next(500)]).toEqual([true, { kind: "renew", lease: 3 }]);
});

test("the permit follows the lease that the store has granted, whatever was asked for", () => {
  const written: Permit[] = [];
  const slot = {
    write: written.push.bind(written),
    setSoleCopy() {},
    isBounded: () => true,
    vacate: () => false,
    clear() {},
  };
  const renewer = new LeaseRenewer(slot, { lease: 3, fence: 7, untilMs: 2000 });
  renewer.isWanted = true;
  renewer.next(1000);
  renewer.onReply({ ...RENEWED, granted: { lease: 3, leaseMs: 5000 } }, 1300);
  expect(written).toEqual([{ lease: 3, leaseMs: 5000, fence: 7, untilMs: 5000 }]);
});

test("a lease of another length is released before the next is claimed, and its permit's file stays", () => {
  const clear = mock();
  const slot = { write() {}, setSoleCopy() {}, isBounded: () => true, vacate: () => true, clear };
  const renewer = new LeaseRenewer(slot, { lease: 3, fence: 7, untilMs: PERMIT_MS });
  renewer.isWanted = true;
  renewer.next(100);
  renewer.onReply(RENEWED, 200);
  renewer.asked = { leaseMs: 5000, mayReplace: true };
  expect([renewer.next(300), renewer.fenceAt(300)]).toEqual([{ kind: "revoke", lease: 3 }, undefined]);
  renewer.onReply({ key: undefined }, 400);
  expect(renewer.next(400)).toEqual({ kind: "claim", leaseMs: 5000 });
  expect(clear).not.toHaveBeenCalled();
});

test("a renewal of a short lease that has timed out is repeated at once", () => {
  const slot = { write() {}, setSoleCopy() {}, isBounded: () => true, vacate: () => false, clear() {} };
  const renewer = new LeaseRenewer(slot, { lease: 3, leaseMs: 5000, fence: 7, untilMs: 4000 });
  renewer.isWanted = true;
  renewer.next(500);
  renewer.onReply({ failure: "silence" }, 2500);
  expect(renewer.next(2500)).toEqual({ kind: "renew", lease: 3 });
});
