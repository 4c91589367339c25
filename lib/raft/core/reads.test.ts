import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { DigestStateMachine } from "./testing/digest_state_machine.ts";
import { groupWithLeader, write } from "./testing/group_fixtures.ts";
import type { SimulatedMember } from "./testing/simulated_member.ts";

const THREE = ["a", "b", "c"];

/** Reads on a member: undefined before there is an answer, "refused" if there will be none. */
function read(member: SimulatedMember): { value?: number | undefined | "refused" } {
  const result: { value?: number | undefined | "refused" } = {};
  member.read((machine: DigestStateMachine | undefined) =>
    result.value = machine === undefined ? "refused" : machine.values["x"]
  );
  return result;
}

test("every member answers reads, and sees what was written a moment ago", () => {
  const { group, leader } = groupWithLeader(THREE);
  const result = write(leader, 7);
  group.runUntil("written", () => result.index !== undefined, 1 * SECOND);
  const reads = group.up.map(read);
  group.run(100);
  expect(reads).toEqual([{ value: 7 }, { value: 7 }, { value: 7 }]);
});

test("a leader that was replaced without knowing it does not answer", () => {
  const { group, leader, followers } = groupWithLeader(THREE);
  const { clock } = group.network.machine(leader.id)!;
  leader.raft.transferLeadership(followers[0]!.id, clock.nowMs);
  leader.work();
  group.network.cut(followers[0]!.id, leader.id);
  group.network.cut(followers[1]!.id, leader.id);
  group.runUntil("another leader", () => followers[0]!.raft.isLeader, 100);
  const result = write(followers[0]!, 2);
  group.runUntil("written", () => result.index !== undefined, 100);
  expect(leader.raft.isLeader).toBe(true);
  const stale = read(leader);
  group.run(2 * SECOND);
  expect(stale.value).toBe("refused");
});

test("many reads share one round of heartbeats", () => {
  const { group, leader } = groupWithLeader(THREE);
  const before = group.network.traffic(leader.id).packetsSent;
  const reads = Array.from({ length: 500 }, () => read(leader));
  group.run(20);
  expect(reads.every((one) => "value" in one)).toBe(true);
  expect(group.network.traffic(leader.id).packetsSent - before).toBeLessThan(10);
});
