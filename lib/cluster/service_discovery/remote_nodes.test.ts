import { expect, test } from "bun:test";
import type { Member } from "../../service/agent_api/mod.ts";
import { RemoteNodes } from "./remote_nodes.ts";

test("a member that was off since the agent began is not said to be none", () => {
  const place = { address: "192.0.2.1:9043", region: "r", zone: "z", version: "1" };
  const bob: Member = {
    ...place,
    name: "bob",
    id: "b".repeat(32),
    state: "failed",
    sinceMs: 7,
    instances: 0,
    isAuthority: false,
    isSelf: false,
  };
  const gossip = { id: "a".repeat(32), members: () => [], member: () => undefined, catalog: { all: () => [] } };
  const remoteNodes = new RemoteNodes(() => gossip as never, { of: () => expect.unreachable() }, () => [bob]);
  expect(remoteNodes.members()).toEqual([bob]);
  expect(() => remoteNodes.agentOf(bob.id)).toThrow("reaching node bob: it has not been seen since this agent started");
  expect(() => remoteNodes.agentOf("c".repeat(32))).toThrow("it is no member of the cluster");
});

test("a suspected node is still asked for a service, and a failed one is not", () => {
  const members = ["alive", "suspect", "failed", "left"].map((state) => ({ id: state, state, isSelf: false }));
  const remoteNodes = new RemoteNodes(() => ({ members: () => members }) as never, { of: () => expect.unreachable() });
  expect(remoteNodes.present()).toEqual(["alive", "suspect"]);
  expect(remoteNodes.living()).toEqual(["alive"]);
});
