import { expect, spyOn, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { uniformLatency } from "../../base/sim/mod.ts";
import { decodeMessage, encodeMessage } from "./message_codec.ts";
import { DEFAULTS } from "./options.ts";
import { REST_ROUND, STAY_AWAKE } from "./raft_message.ts";
import { groupWithLeader, write } from "./testing/group_fixtures.ts";
import type { SimulatedGroup } from "./testing/simulated_group.ts";
import type { SimulatedMember } from "./testing/simulated_member.ts";

const TIMEOUT_MS_MAX = 2 * DEFAULTS.electionTimeoutMs;

/** A group whose follower `far` has just begun to rest. */
function restingGroup(seed = 1): { group: SimulatedGroup } & Record<"leader" | "near" | "far", SimulatedMember> {
  const { group, leader, followers: [far, near] } = groupWithLeader(["a", "b", "c"], { seed });
  group.network.setLink(leader.id, far!.id, { latency: uniformLatency(30, 31) });
  group.run(DEFAULTS.restAfterMs + SECOND / 2);
  return { group, leader, near: near!, far: far! };
}

/** Counts the messages that a member sends in the next four seconds. */
function countSent(group: SimulatedGroup, { id }: SimulatedMember): number {
  const before = group.network.traffic(id).packetsSent;
  group.run(4 * SECOND);
  return group.network.traffic(id).packetsSent - before;
}

test("the farther follower of an idle group gets a tenth of the heartbeats, until something is written", () => {
  const { group, leader, near, far } = restingGroup();
  expect([countSent(group, near), countSent(group, far)]).toEqual([20, 2]);
  write(leader);
  expect(countSent(group, far)).toBeGreaterThanOrEqual(20);
});

test("a resting follower answers a read, and rests on", () => {
  const { group, far } = restingGroup();
  let isAnswered = false;
  far.read((machine) => isAnswered = machine !== undefined);
  group.runUntil("an answer", () => isAnswered, 50);
  expect(countSent(group, far)).toBe(2);
});

test("a resting follower that is cut off refuses a read within the usual timeout", () => {
  const { group, far } = restingGroup();
  group.network.partition([[far.id]]);
  let isRefused = false;
  far.read((machine) => isRefused = machine === undefined);
  group.run(TIMEOUT_MS_MAX);
  expect(isRefused).toBe(true);
});

test("a resting follower that restarts learns of its leader within the usual timeout", () => {
  const { group, leader, far } = restingGroup();
  group.crash(far.id);
  group.start(far.id);
  group.run(TIMEOUT_MS_MAX + DEFAULTS.quietHeartbeatMs);
  expect(group.member(far.id)!.raft.leaderId).toBe(leader.id);
});

test("a leader keeps its term when it loses the follower that does not rest", () => {
  const { group, leader, near } = restingGroup();
  const { term } = leader.raft;
  group.network.cut(leader.id, near.id);
  group.run(3 * SECOND);
  expect([leader.raft.isLeader, leader.raft.term]).toEqual([true, term]);
});

test("a stall in one direction between the leader and a follower elects nobody, whenever it begins", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { group, leader, near, far } = restingGroup(seed);
    const { term } = leader.raft;
    const [from, to] = [[leader, near], [near, leader], [leader, far], [far, leader]][seed % 4]!;
    group.run(seed * 110);
    group.network.cut(from!.id, to!.id);
    group.run(DEFAULTS.restMs + 2 * TIMEOUT_MS_MAX);
    expect([leader.raft.isLeader, leader.raft.term]).toEqual([true, term]);
  }
});

test("a resting group replaces its leader within the usual timeout", () => {
  for (let seed = 1; seed <= 5; seed++) {
    const { group, leader, near } = restingGroup(seed);
    group.crash(leader.id);
    group.run(TIMEOUT_MS_MAX);
    expect(near.raft.isLeader).toBe(true);
  }
});

test("a follower of release 0.2.0, which takes the round of rest for a repeated one, never misses its leader", () => {
  const { group, far } = restingGroup();
  const step = far.raft.step.bind(far.raft);
  far.raft.step = (message, nowMs) =>
    step(message.kind === "heartbeat" && message.round === REST_ROUND ? { ...message, round: 1 } : message, nowMs);
  using send = spyOn(group, "send");
  group.run(12 * SECOND);
  expect(send.mock.calls.map(([, , packet]) => decodeMessage(packet).kind)).not.toContain("vote_request");
});

test("the follower that does not rest is told whenever the resting one has answered", () => {
  const { group, near, far } = restingGroup();
  const countNews = (): number => {
    using step = spyOn(near.raft, "step");
    group.run(2 * DEFAULTS.restMs);
    return step.mock.calls.filter(([message]) => message.kind === "heartbeat" && message.round === REST_ROUND).length;
  };
  group.run(SECOND / 2);
  expect(countNews()).toBe(2);
  group.crash(far.id);
  expect(countNews()).toBe(0);
});

test("news of the resting follower does not delay an election", () => {
  const { group, leader: { id: from, raft: { term } }, near } = restingGroup();
  const news = { kind: "heartbeat", from, to: near.id, term, round: REST_ROUND, commitIndex: STAY_AWAKE } as const;
  group.send(from, near.id, encodeMessage(news));
  group.run(DEFAULTS.heartbeatMs / 10);
  group.crash(from);
  group.run(TIMEOUT_MS_MAX);
  expect(near.raft.isLeader).toBe(true);
});

test("five resting members replace their leader within the usual timeout if any follower fails with it", () => {
  for (let lost = 0; lost < 4; lost++) {
    const { group, leader, followers } = groupWithLeader(["a", "b", "c", "d", "e"], { seed: 1 });
    group.run(DEFAULTS.restAfterMs + SECOND / 2);
    for (const { id } of [leader, followers[lost]!]) group.crash(id);
    group.run(TIMEOUT_MS_MAX);
    expect(followers.some(({ raft }) => raft.isLeader)).toBe(true);
  }
});
