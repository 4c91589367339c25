import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { configurationOf } from "../membership/mod.ts";
import { Raft } from "./raft.ts";
import { groupWithLeader, storedLog, write } from "./testing/group_fixtures.ts";

const THREE = ["a", "b", "c"];

/** A group whose follower is off and needs a snapshot of many pieces. */
function behind() {
  const setting = groupWithLeader(THREE, { raft: { logBytesKept: 0 } });
  const { group, leader, followers: [late] } = setting;
  group.crash(late!.id);
  for (let value = 0; value < 30; value++) {
    write(leader, value);
    group.run(10);
  }
  return { group, leader, late: late!.id };
}

test("a member that needs more than the log gets a snapshot and goes on from there", () => {
  const { group, leader, late } = behind();
  group.start(late);
  group.runUntil("a snapshot", () => leader.raft.status().peers.some(({ mode }) => mode === "snapshot"), 1 * SECOND);
  group.runUntil("everybody has everything", () => group.isSettled, 2 * SECOND);
  expect(group.member(late)!.machine.digest).toBe(leader.machine.digest);
});

test("a snapshot that was interrupted by a crash goes on where it was", () => {
  const { group, leader, late } = behind();
  group.start(late);
  const offsets = leader.sentOffsets;
  group.runUntil("half of a snapshot", () => offsets.length === 2, 2 * SECOND);
  group.run(20);
  const before = offsets.length;
  group.crash(late);
  group.run(200);
  group.start(late);
  group.runUntil("everybody has everything", () => group.isSettled, 5 * SECOND);
  expect(before).toBeGreaterThan(1);
  // The piece that was on its way comes again, but not the first one.
  expect(offsets.slice(before)).not.toContain(0);
});

test("a snapshot that arrives in the same turn as a compaction has the last word on where the log begins", () => {
  const stored = { ...storedLog(THREE, 3, [2, 3]), appliedIndex: 3 };
  const member = new Raft("a", stored, { logBytesKept: 0 }, () => 0.5, 0);
  member.onSaved(3, 0);
  const snapshot = { id: "80", index: 80, term: 3, configuration: configurationOf(THREE) };
  const chunk = { snapshot, offset: 0, data: new Uint8Array(1), isLast: true };
  member.step({ kind: "snapshot", from: "b", to: "a", term: 3, chunk }, 0);
  expect(member.take(0)!.write).toMatchObject({ chunks: [chunk], base: { index: 80, term: 3 }, entries: [] });
});
