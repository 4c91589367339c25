/** The renewer's other behaviour is tested against the real store, in `partitions.test.ts`. */
import { expect, test } from "bun:test";
import { LeaseRenewer, PERMIT_MS } from "./lease_renewer.ts";

const RENEWED = { key: { lease: 3, fence: 7, owner: "attic" }, lease: 3 };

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
