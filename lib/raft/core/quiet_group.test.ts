import { expect, spyOn, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { decodeMessage } from "./message_codec.ts";
import { DEFAULTS } from "./options.ts";
import { groupWithLeader, write } from "./testing/group_fixtures.ts";
import type { SimulatedGroup } from "./testing/simulated_group.ts";

const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1);

function quietGroup(seed = 1): ReturnType<typeof groupWithLeader> {
  const made = groupWithLeader(["a", "b", "c"], { seed });
  made.group.run((1 + made.group.chance.next()) * SECOND);
  return made;
}

/** Runs ten seconds, and calls `act` every 50 ms. */
function roundsPerSecond(group: SimulatedGroup, act?: () => void): number {
  using send = spyOn(group, "send");
  for (let step = 0; step < 200; step++) {
    act?.();
    group.run(50);
  }
  const messages = send.mock.calls.map(([, , packet]) => decodeMessage(packet));
  return Math.round(new Set(messages.flatMap((one) => one.kind === "heartbeat" ? [one.round] : [])).size / 10);
}

test("a leader sends half as many heartbeats while nothing is written", () => {
  const { group, leader } = quietGroup();
  expect(roundsPerSecond(group, () => write(leader))).toBe(10);
  expect(roundsPerSecond(group)).toBe(5);
});

test("a leader sends all heartbeats while a member does not answer", () => {
  const { group, followers: [away] } = quietGroup();
  group.crash(away!.id);
  expect(roundsPerSecond(group)).toBe(10);
  group.start(away!.id);
  expect(roundsPerSecond(group)).toBe(5);
});

test("no member of a quiet group misses its leader when a round of heartbeats is lost", () => {
  for (const seed of SEEDS) {
    const { group, leader } = quietGroup(seed);
    using send = spyOn(group, "send");
    group.network.partition([[leader.id]]);
    group.run(DEFAULTS.quietHeartbeatMs - 10);
    group.network.heal();
    group.run(2 * SECOND);
    const kinds = new Set(send.mock.calls.map(([, , packet]) => decodeMessage(packet).kind));
    expect(kinds).toEqual(new Set(["heartbeat", "heartbeat_answer"]));
  }
});

test("a quiet group replaces a leader that is cut off within two election time-outs, unless the vote is split", () => {
  const outagesMs = SEEDS.map((seed) => {
    const { group, leader, followers } = quietGroup(seed);
    const startMs = group.timeline.now;
    group.network.partition([[leader.id]]);
    group.runUntil(
      "another leader",
      () => !leader.raft.isLeader && followers.some(({ raft }) => raft.isLeader),
      3 * SECOND,
    );
    return group.timeline.now - startMs;
  });
  expect(outagesMs.filter((ms) => ms > 2 * DEFAULTS.electionTimeoutMs).length).toBeLessThanOrEqual(1);
});
