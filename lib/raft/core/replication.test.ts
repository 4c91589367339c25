import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { CheckingClients } from "./testing/checking_clients.ts";
import { DIGEST_MACHINE } from "./testing/digest_state_machine.ts";
import { groupWithLeader, storedLog, write } from "./testing/group_fixtures.ts";
import { SimulatedGroup } from "./testing/simulated_group.ts";

const THREE = ["a", "b", "c"];

test("all members have what clients write", () => {
  const { group } = groupWithLeader(THREE);
  const clients = new CheckingClients(group, 4, 10, 500);
  group.run(1 * SECOND);
  clients.stop();
  group.runUntil("settled", () => group.isSettled, 1 * SECOND);
  expect(Math.min(clients.writes, clients.reads)).toBeGreaterThan(50);
  expect(new Set(group.up.map(({ machine }) => machine.digest)).size).toBe(1);
});

test("a sole member acknowledges a write when it is on its disk, and not before", () => {
  const { group, leader } = groupWithLeader(["a"]);
  leader.stopDisk();
  const lost = write(leader);
  group.run(10 * SECOND);
  expect(lost.index).toBeUndefined();
  expect(leader.raft.isLeader).toBe(true);
});

test("a log with many terms that never were committed is replaced in a few round trips", () => {
  // Each has 300 entries in 100 terms, none of them the other's.
  const terms = (first: number) => Array.from({ length: 300 }, (_, at) => first + 2 * Math.floor(at / 3));
  const stored = { a: storedLog(THREE, 300, [...terms(3), 300]), b: storedLog(THREE, 300, terms(2)) };
  const group = new SimulatedGroup(DIGEST_MACHINE, { seed: 1, machines: THREE, founders: 3, stored });
  group.crash("c");
  group.runUntil("a leader", () => group.leader !== undefined, 5 * SECOND);
  expect(group.leader!.id).toBe("a");
  // A round trip for each term takes 6 ms at most.
  group.runUntil("b has a's log", () => group.member("b")!.machine.index >= 301, 100 * 6 + 100);
});

test("a follower that has missed messages gets them without an election", () => {
  const { group, leader, followers: [missing] } = groupWithLeader(THREE);
  const { term } = leader.raft;
  group.network.setLink(leader.id, missing!.id, { loss: 0.5 });
  for (let value = 0; value < 50; value++) {
    write(leader, value);
    group.run(10);
  }
  // Of what was repeated more and more patiently, everything may have been lost.
  group.runUntil("everybody has everything", () => group.isSettled, 60 * SECOND);
  expect(leader.raft.term).toBe(term);
});

test("a leader keeps no more of the log than it may, whoever is behind", () => {
  const { group, leader, followers: [slow] } = groupWithLeader(THREE, { raft: { logBytesKept: 1_000 } });
  group.crash(slow!.id);
  for (let value = 0; value < 500; value++) {
    write(leader, value);
    group.run(5);
  }
  expect(leader.raft.status().logBytes).toBeLessThan(2_000);
  group.start(slow!.id);
  group.runUntil("everybody has everything", () => group.isSettled, 5 * SECOND);
});

test("a leader holds and sends no more for a member that stands still, however much is written", () => {
  const raft = { logBytesKept: 1_000, inflightBytesMax: 1_000, appendBytesMax: 200 };
  const { group, leader, followers: [stopped] } = groupWithLeader(THREE, { raft });
  group.network.machine(stopped!.id)!.stall(60 * SECOND);
  const sentBefore = group.network.traffic(stopped!.id).bytesReceived;
  const entryBytes: number[] = [];
  for (let value = 0; value < 1_000; value++) {
    write(leader, value);
    group.run(5);
    entryBytes.push(leader.raft.status().logBytes);
  }
  expect(Math.max(...entryBytes)).toBeLessThan(2_000);
  // The window, and the heartbeats of 5 seconds: of 50,000 bytes that were written.
  expect(group.network.traffic(stopped!.id).bytesReceived - sentBefore).toBeLessThan(5_000);
  group.run(60 * SECOND);
  group.runUntil("everybody has everything", () => group.isSettled, 5 * SECOND);
});

test("more commands than may wait are refused until there is headroom", () => {
  const { group, leader, followers } = groupWithLeader(THREE, { raft: { uncommittedBytesMax: 1_024 } });
  for (const { id } of followers) group.crash(id);
  const writeMany = () => {
    for (let value = 0; value < 100; value++) write(leader, value);
  };
  expect(writeMany).toThrow(/1024 bytes wait to be committed/);
  for (const { id } of followers) group.start(id);
  group.run(2 * SECOND);
  const result = write(group.leader!);
  group.run(1 * SECOND);
  expect(result.index).toBeDefined();
});
