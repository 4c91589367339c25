import { expect, test } from "bun:test";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";
import { isBehindRouter, rankRelays, reachBack } from "./relay_ranking.ts";

function member(nodeId: string, address: string, facts: Partial<NodeRecord> = {}, state = "alive"): ClusterMember {
  const record = { nodeId, addresses: [address], startedAtMs: 5, isAuthority: false, ...facts };
  return { record, state, isHeardDirectly: false } as ClusterMember;
}

test("relays are ranked by a public address, the authority, and the age of the agent", () => {
  const members = [
    member("self", "203.0.113.1"),
    member("lan", "192.168.1.2"),
    member("authority", "10.0.0.1", { isAuthority: true }),
    member("young", "203.0.113.2", { startedAtMs: 9 }),
    member("old", "2001:db8::1"),
    member("failed", "203.0.113.3", {}, "failed"),
    member("hidden", "2001:db8::2", { isBehindRouter: true }),
    member("loopback", "127.0.0.1"),
  ];
  for (const order of [members, members.toReversed()]) {
    expect(rankRelays(order, "self").map(({ nodeId }) => nodeId)).toEqual(["old", "young", "authority", "lan"]);
  }
});

const reachable = () => Promise.resolve(true);
const unreachable = () => Promise.resolve(false);

test("a member is behind a router when nothing comes from its own addresses", async () => {
  const board = member("board", "192.168.1.10");
  expect(await isBehindRouter(board, "203.0.113.1", reachable)).toBe(true);
  for (const host of ["192.168.1.10", "[::ffff:192.168.1.10]", "127.0.0.1", "[::1]", ""]) {
    expect(await isBehindRouter(board, host, unreachable), host).toBe(false);
  }
  expect(await isBehindRouter({ ...board, isHeardDirectly: true }, "203.0.113.1", reachable)).toBe(false);
  expect(await isBehindRouter(member("six", "2001:db8::1"), "[2001:db8::1]", unreachable)).toBe(false);
  expect(await isBehindRouter(member("named", "pi.example"), "203.0.113.1", unreachable)).toBe(false);
});

test("a board with a public address of IPv6 is behind a router if no connection gets to it", async () => {
  const board = member("board", "", { addresses: ["192.168.1.10", "2001:db8::10"] });
  expect(await isBehindRouter(board, "[2001:db8::10]", unreachable)).toBe(true);
  expect(await isBehindRouter({ ...board, isHeardDirectly: true }, "203.0.113.1", unreachable)).toBe(true);
  expect(await isBehindRouter(board, "[2001:db8::10]", reachable)).toBe(false);
});

test("an agent that does not know the caller yet gives no answer rather than a wrong one", async () => {
  await expect(isBehindRouter(undefined, "203.0.113.1", reachable)).rejects.toThrow("does not know the caller's");
});

test("only the attempt to connect decides whether a member is reached, and only with its present record", async () => {
  const { record } = member("laptop", "10.0.0.2", { nodePort: 9043 });
  expect(await reachBack(record, ["10.0.0.2"], 9043, unreachable)).toBe(false);
  expect(await reachBack(record, ["10.0.0.2"], 9043, reachable)).toBe(true);
  await expect(reachBack(record, ["10.0.0.3"], 9043, unreachable)).rejects.toThrow("does not know the caller's");
});
