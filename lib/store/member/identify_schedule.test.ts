import { expect, test } from "bun:test";
import { isIdentifyDue } from "./identify_schedule.ts";

test.each([
  ["a follower that answers heartbeats", "ann", "ann", 4900, 5000, false],
  ["a leader that sends heartbeats", "bob", "bob", 4900, 5000, false],
  ["a member whose heartbeats have stopped", "ann", "ann", 4000, 5000, true],
  ["a member whose introduction is old", "ann", "ann", 9900, 10_000, true],
  ["a member that knew another leader", "ann", "bob", 900, 1000, true],
  ["a member of a store without a leader", undefined, undefined, 900, 1000, true],
  ["another follower at the next poll", "cid", "cid", 0, 1000, false],
  ["another follower at the second poll", "cid", "cid", 0, 2000, true],
])("whether a poll identifies %s", (_, ownLeader, leader, heardAtMs, nowMs, isDue) => {
  const bob = { introduction: { member: "bob", leader }, introducedAtMs: 0, heardAtMs };
  expect(isIdentifyDue({ member: "ann", leader: ownLeader }, bob, nowMs)).toBe(isDue);
});

test("a poll identifies a resting member only once its rare heartbeat is overdue", () => {
  const bob = { introduction: { member: "bob", leader: "ann" }, introducedAtMs: 0, heardAtMs: 1000, restedAtMs: 1000 };
  const isDueAt = (nowMs: number): boolean => isIdentifyDue({ member: "ann", leader: "ann" }, bob, nowMs);
  expect([3000, 3500].map(isDueAt)).toEqual([false, true]);
});

test("an introduction lasts a minute, as long as the store rests", () => {
  const isDue = (restedAtMs: number, nowMs: number): boolean => {
    const bob = { introduction: { member: "bob", leader: "ann" }, introducedAtMs: 0, heardAtMs: nowMs, restedAtMs };
    return isIdentifyDue({ member: "ann", leader: "ann" }, bob, nowMs);
  };
  expect([isDue(58_000, 59_000), isDue(59_000, 60_000), isDue(20_000, 23_000)]).toEqual([false, true, true]);
});
