import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { DIGEST_MACHINE } from "./testing/digest_state_machine.ts";
import { SimulatedGroup } from "./testing/simulated_group.ts";
import { groupWithLeader, storedLog, write } from "./testing/group_fixtures.ts";

const THREE = ["a", "b", "c"];

test("a member with a higher term and one with a longer log elect a leader together", () => {
  const stored = { a: storedLog(THREE, 3, [2, 3, 3]), b: storedLog(THREE, 9, [2]) };
  const group = new SimulatedGroup(DIGEST_MACHINE, { seed: 1, machines: THREE, founders: 3, stored });
  group.crash("c");
  group.runUntil("a leader", () => group.leader !== undefined, 5 * SECOND);
  expect(group.leader!.id).toBe("a");
  expect(group.leader!.raft.term).toBeGreaterThan(9);
});

test("a member that returns with a higher term is taken in again", () => {
  const stored = { c: storedLog(THREE, 9, []) };
  const { group } = groupWithLeader(THREE, { stored });
  expect(group.leader!.raft.term).toBeGreaterThan(9);
  expect(group.member("c")!.raft.leaderId).toBe(group.leader!.id);
});

test("a member that was cut off disturbs nobody when it returns", () => {
  const { group, leader, followers } = groupWithLeader(THREE);
  const { term } = leader.raft;
  group.network.partition([[followers[0]!.id]]);
  group.run(10 * SECOND);
  group.network.heal();
  group.run(2 * SECOND);
  expect(group.leader!.id).toBe(leader.id);
  expect(leader.raft.term).toBe(term);
});

test("a follower that only hears another follower leaves the leader alone", () => {
  const { group, leader, followers: [deaf] } = groupWithLeader(THREE);
  const { term } = leader.raft;
  group.network.cut(leader.id, deaf!.id);
  group.run(5 * SECOND);
  const result = write(leader);
  group.run(1 * SECOND);
  expect(result.index).toBeDefined();
  expect(leader.raft.term).toBe(term);
});

test("the only member that reaches all others becomes the leader", () => {
  const { group, leader, followers: [hub] } = groupWithLeader(["a", "b", "c", "d", "e"]);
  const others = group.ids.filter((id) => id !== hub!.id);
  for (const from of others) for (const to of others) if (from !== to) group.network.cut(from, to);
  group.runUntil("the hub leads", () => group.leader?.id === hub!.id && !leader.raft.isLeader, 10 * SECOND);
  const result = write(hub!);
  group.run(1 * SECOND);
  expect(result.index).toBeDefined();
});

test("a leader that nobody answers resigns within two election time-outs", () => {
  const { group, leader } = groupWithLeader(THREE);
  group.network.partition([[leader.id]]);
  group.runUntil("the leader resigns", () => !leader.raft.isLeader, 1 * SECOND);
});

test("a leader whose disk stands still gives way", () => {
  const { group, leader } = groupWithLeader(THREE);
  leader.stopDisk();
  write(leader);
  group.runUntil("another leader", () => group.leader !== undefined && group.leader.id !== leader.id, 6 * SECOND);
  const result = write(group.leader!);
  group.run(1 * SECOND);
  expect(result.index).toBeDefined();
});

test("leadership is handed over within a moment, and nothing that was taken is lost", () => {
  const { group, leader, followers: [heir] } = groupWithLeader(THREE);
  const result = write(leader);
  leader.raft.transferLeadership(heir!.id, group.network.machine(leader.id)!.clock.nowMs);
  expect(() => write(leader)).toThrow(/leadership is being handed over/);
  leader.work();
  group.runUntil("the heir leads", () => group.leader?.id === heir!.id, 50);
  group.run(100);
  expect(result.index).toBeDefined();
});
