/** The renewer's other behaviour is tested against the real store, in `partitions.test.ts`. */
import { expect, test } from "bun:test";
import type { Permit } from "../../host/home/mod.ts";
import { LEASE_MS, LeaseRenewer, PERMIT_MS, type StoreReply, type StoreRequest } from "./lease_renewer.ts";

const LONG: Permit = { lease: 3, fence: 7, untilMs: PERMIT_MS };
const SHORT: Permit = { lease: 3, leaseMs: 5000, fence: 7, untilMs: 4000 };
const RENEWAL: StoreRequest = { kind: "renew", lease: 3, keyFence: 7 };

function renewed(lease: number, leaseMs: number): StoreReply {
  return { key: { lease, fence: 7, owner: "attic" }, granted: { lease, leaseMs } };
}

/** A wanted renewer with a running worker, and the permits that it writes. */
function withWorker(inherited: Permit, mayShorten = true): { renewer: LeaseRenewer; written: Permit[] } {
  const written: Permit[] = [];
  const renewer = new LeaseRenewer({
    write: (permit) => void written.push(permit),
    setSoleCopy() {},
    isBounded: () => true,
    mayShorten: () => mayShorten,
    vacate: () => false,
    clear() {},
  }, inherited);
  renewer.isWanted = true;
  return { renewer, written };
}

/** Answers the renewals of the long lease at once. Returns the first other request and its time, within a minute. */
function renewUntilExchange(renewer: LeaseRenewer): { request: StoreRequest; atMs: number } | undefined {
  for (let atMs = 0; atMs < 60_000; atMs += 100) {
    const request = renewer.next(atMs);
    if (request?.kind === "renew") renewer.onReply(renewed(3, LEASE_MS), atMs);
    else if (request !== undefined) return { request, atMs };
  }
  return undefined;
}

test("an early renewal is not satisfied by a request that was already in flight", () => {
  const { renewer } = withWorker(LONG);
  expect(renewer.next(100)).toEqual(RENEWAL);
  renewer.renewEarly(200);
  renewer.onReply(renewed(3, LEASE_MS), 300);
  expect([renewer.owesRenewal, renewer.next(300)]).toEqual([true, RENEWAL]);
  renewer.onReply(renewed(3, LEASE_MS), 400);
  expect([renewer.owesRenewal, renewer.next(400)]).toEqual([false, undefined]);
  renewer.renewEarly(500);
  expect([renewer.owesRenewal, renewer.next(500)]).toEqual([true, RENEWAL]);
});

test("the permit follows the lease that the store has granted, whatever was asked for", () => {
  const { renewer, written } = withWorker({ ...LONG, untilMs: 2000 });
  renewer.askedMs = LEASE_MS;
  renewer.next(1000);
  renewer.onReply(renewed(3, 5000), 1300);
  expect(written).toEqual([{ ...SHORT, untilMs: 5000 }]);
});

test("a longer lease keeps the worker and its fence, and counts only once the key is attached to it", () => {
  const { renewer, written } = withWorker(SHORT);
  renewer.askedMs = LEASE_MS;
  renewer.next(100);
  renewer.onReply(renewed(3, 5000), 100);
  expect(renewer.next(100)).toEqual({ kind: "grant", leaseMs: LEASE_MS });
  renewer.onReply({ key: undefined, granted: { lease: 9, leaseMs: LEASE_MS } }, 200);
  expect([written.at(-1), renewer.isLengthening]).toEqual([{ ...SHORT, lease: 9, untilMs: 4100 }, true]);
  expect(renewer.next(200)).toEqual({ ...RENEWAL, lease: 9 });
  renewer.onReply(renewed(9, LEASE_MS), 300);
  expect([written.at(-1), renewer.isLengthening]).toEqual([{ lease: 9, fence: 7, untilMs: 200 + PERMIT_MS }, false]);
});

test("a shorter lease is asked for only when it covers the deadline that the worker has", () => {
  const { renewer, written } = withWorker(LONG);
  renewer.askedMs = 5000;
  const { request, atMs } = renewUntilExchange(renewer)!;
  expect(request).toEqual({ kind: "grant", leaseMs: 5000 });
  expect(Math.max(...written.map(({ untilMs }) => untilMs)) - atMs).toBeWithin(3000, 4001);
  expect(renewer.fenceAt(atMs)).toBe(7);
});

test("the first renewal after an exemption keeps its length, on which a command may still count", () => {
  const { renewer, written } = withWorker(LONG);
  renewer.exempt({ fence: 7, isAlone: false }, 0);
  renewer.next(0);
  renewer.onReply(renewed(3, LEASE_MS), 0);
  renewer.exempt(undefined, 7000);
  renewer.askedMs = 5000;
  renewer.next(7000);
  renewer.onReply(renewed(3, LEASE_MS), 7000);
  expect(written.at(-1)).toEqual({ ...LONG, untilMs: 7000 + PERMIT_MS });
});

test("a worker that would not adapt to a shorter lease keeps its length", () => {
  const { renewer, written } = withWorker(LONG, false);
  renewer.askedMs = 5000;
  expect([renewUntilExchange(renewer), written.at(-1)!.leaseMs]).toEqual([undefined, undefined]);
});

test("a renewal of a short lease that has timed out is repeated at once, and its answer tells the stall", () => {
  const { renewer } = withWorker(SHORT);
  renewer.next(0);
  expect(renewer.onReply(renewed(3, 5000), 10)).toBe(0);
  renewer.next(500);
  renewer.onReply({ failure: "silence" }, 2500);
  expect(renewer.next(2500)).toEqual(RENEWAL);
  expect(renewer.onReply(renewed(3, 5000), 3500)).toBe(3000);
});

test("a node that hears no answers stops renewing when its permit ends, and goes on after an answer", () => {
  const { renewer } = withWorker(SHORT);
  renewer.next(2000);
  renewer.onReply({ failure: "silence" }, 4000);
  expect(renewer.next(4000)).toEqual({ kind: "look" });
  renewer.onReply({ key: { lease: 3, fence: 7, owner: "attic" } }, 4100);
  expect(renewer.next(4100)).toEqual(RENEWAL);
});

test("the time in which a lease was left to lapse is no stall", () => {
  const { renewer } = withWorker(SHORT);
  renewer.next(0);
  renewer.onReply(renewed(3, 5000), 10);
  renewer.exempt({ fence: 7, isAlone: true, letsLapse: true }, 20);
  renewer.exempt(undefined, 30_000);
  renewer.next(30_000);
  expect(renewer.onReply({ key: undefined }, 30_010)).toBe(0);
});
