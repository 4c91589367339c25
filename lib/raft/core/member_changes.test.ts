import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { configurationOf } from "../membership/mod.ts";
import { groupWithLeader, write } from "./testing/group_fixtures.ts";

const FIVE = ["a", "b", "c", "d", "e"];

test("a sole member grows to three without a restart", () => {
  const { group, leader } = groupWithLeader(["a", "b", "c"], { founders: 1 });
  leader.raft.changeMembers([{ kind: "join", id: "b" }, { kind: "join", id: "c" }]);
  leader.work();
  expect(leader.raft.status().configuration.learners).toEqual(["b", "c"]);
  group.runUntil(
    "three voters",
    () => leader.raft.status().configuration.voters.length === 3 && group.isSettled,
    2 * SECOND,
  );
});

test("a member that has not caught up stays a learner", () => {
  const { group, leader } = groupWithLeader(FIVE, { founders: 3 });
  group.crash("d");
  leader.raft.changeMembers([{ kind: "join", id: "d" }]);
  leader.work();
  group.run(5 * SECOND);
  expect(leader.raft.status().configuration.joining).toEqual(["d"]);
  group.start("d");
  group.runUntil("d has a vote", () => leader.raft.status().configuration.voters.includes("d"), 2 * SECOND);
});

test("one change is over before the next one begins", () => {
  const { leader } = groupWithLeader(FIVE, { founders: 3 });
  leader.raft.changeMembers([{ kind: "join", id: "d" }]);
  expect(() => leader.raft.changeMembers([{ kind: "join", id: "e" }])).toThrow(/another change is under way/);
});

test("a member that was removed while it was cut off disturbs nobody", () => {
  const { group, leader, followers: [removed] } = groupWithLeader(["a", "b", "c"]);
  group.network.partition([[removed!.id]]);
  leader.raft.changeMembers([{ kind: "remove", id: removed!.id }]);
  leader.work();
  group.run(5 * SECOND);
  const { term } = leader.raft;
  group.network.heal();
  group.run(5 * SECOND);
  expect(leader.raft.isLeader).toBe(true);
  expect(leader.raft.term).toBe(term);
});

test("a removed member hears of it, and asks for no votes", () => {
  const { group, leader, followers: [removed] } = groupWithLeader(["a", "b", "c"]);
  leader.raft.changeMembers([{ kind: "remove", id: removed!.id }]);
  leader.work();
  group.run(5 * SECOND);
  const { configuration, configurationIndex, commitIndex, role } = removed!.raft.status();
  expect(configuration.voters).not.toContain(removed!.id);
  expect(commitIndex).toBeGreaterThanOrEqual(configurationIndex);
  expect(role).toBe("follower");
});

test("a leader that is removed hands over at once", () => {
  const { group, leader } = groupWithLeader(["a", "b", "c"]);
  leader.raft.changeMembers([{ kind: "remove", id: leader.id }]);
  leader.work();
  group.runUntil("another leader", () => group.leader !== undefined && group.leader.id !== leader.id, 100);
  expect(leader.raft.isLeader).toBe(false);
});

test("all voters are replaced while clients write", () => {
  const { group, leader } = groupWithLeader(["a", "b", "c", "d", "e", "f"], { founders: 3 });
  leader.raft.changeMembers(["d", "e", "f"].map((id) => ({ kind: "join", id })));
  leader.work();
  group.runUntil("six voters", () => leader.raft.status().configuration.voters.length === 6, 2 * SECOND);
  group.runUntil("settled", () => group.isSettled, 1 * SECOND);
  const result = write(leader);
  leader.raft.changeMembers(["a", "b", "c"].map((id) => ({ kind: "remove", id })));
  leader.work();
  group.runUntil("a new leader", () => ["d", "e", "f"].includes(group.leader?.id ?? ""), 3 * SECOND);
  group.runUntil("settled", () => group.isSettled, 2 * SECOND);
  expect(result.index).toBeDefined();
  expect(group.leader!.raft.status().configuration).toEqual(configurationOf(["d", "e", "f"]));
});
