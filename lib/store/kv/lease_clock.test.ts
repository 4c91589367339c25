import { expect, test } from "bun:test";
import { CHANGES_MAX } from "./store_limits.ts";
import { LeaseClock } from "./mod.ts";
import { DirectClient } from "./testing/direct_client.ts";

test("a new leader gives every lease its full time", () => {
  const user = new DirectClient();
  const lease = user.grant(10_000);
  const old = new LeaseClock(user.store.leases, 0);
  expect(old.keepAlive(lease, 9_000)).toBe(10_000);
  // Its clock shows another time.
  const clock = new LeaseClock(user.store.leases, 500_000);
  expect(clock.nextAtMs).toBe(510_000);
  expect(clock.takeExpired(509_999)).toEqual([]);
  expect(clock.takeExpired(510_000)).toEqual([lease]);
});

test("a lease whose end is under way is not kept alive, and its end is asked for again if it gets lost", () => {
  const user = new DirectClient();
  const lease = user.grant(1_000);
  const clock = new LeaseClock(user.store.leases, 0);
  expect(clock.takeExpired(1_000)).toEqual([lease]);
  expect(clock.keepAlive(lease, 1_001)).toBeUndefined();
  expect(clock.remainingMs(lease, 1_001)).toBe(0);
  expect(clock.takeExpired(1_999)).toEqual([]);
  expect(clock.takeExpired(2_000)).toEqual([lease]);
  user.send({ kind: "end_leases", leases: [lease] });
  expect(clock.takeExpired(3_000)).toEqual([]);
  expect(clock.nextAtMs).toBe(Infinity);
});

test("the time of a lease that is granted later counts from when the leader has noticed it", () => {
  const user = new DirectClient();
  const clock = new LeaseClock(user.store.leases, 0);
  expect(clock.nextAtMs).toBe(Infinity);
  const first = user.grant(5_000);
  const second = user.grant(1_000);
  clock.notice(100);
  expect(clock.nextAtMs).toBe(1_100);
  expect(clock.remainingMs(first, 1_100)).toBe(4_000);
  expect(clock.takeExpired(6_000)).toEqual([second, first]);
});

test("a lease that was ended by its owner is neither kept alive nor ended again", () => {
  const user = new DirectClient();
  const lease = user.grant(1_000);
  const clock = new LeaseClock(user.store.leases, 0);
  user.send({ kind: "end_leases", leases: [lease] });
  expect(clock.keepAlive(lease, 10)).toBeUndefined();
  expect(clock.remainingMs(lease, 10)).toBeUndefined();
  expect(clock.takeExpired(5_000)).toEqual([]);
});

test("leases that their owners ended are forgotten long before their time", () => {
  const user = new DirectClient();
  const clock = new LeaseClock(user.store.leases, 0);
  const leases = Array.from({ length: CHANGES_MAX + 1 }, () => user.grant(1_000_000_000));
  clock.notice(0);
  expect(clock.nextAtMs).toBe(1_000_000_000);
  for (const lease of leases) user.send({ kind: "end_leases", leases: [lease] });
  clock.notice(1);
  expect(clock.nextAtMs).toBe(Infinity);
});

test("leases that expire together end in several commands if they have many keys, one right after the other", () => {
  const user = new DirectClient();
  const leases = [user.grant(1_000), user.grant(1_000), user.grant(1_000)];
  for (const lease of leases) user.fill(`${lease}/`, CHANGES_MAX / 2 - 1, lease);
  const clock = new LeaseClock(user.store.leases, 0);
  expect(clock.takeExpired(1_000)).toEqual(leases.slice(0, 2));
  expect(clock.nextAtMs).toBe(1_000);
  expect(clock.takeExpired(1_000)).toEqual(leases.slice(2));
});
