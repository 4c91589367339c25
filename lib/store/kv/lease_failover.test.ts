import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { SimulatedGroup } from "../../raft/core/testing/simulated_group.ts";
import { RetryingClient } from "./testing/retrying_client.ts";
import { SimulatedLeaseExpirers } from "./testing/simulated_lease_expirers.ts";
import { STORE } from "./testing/store_state_machine.ts";

const TTL_MS = 2_000;

test("a lease has its full time after a change of leaders, and ends then with its keys", () => {
  const group = new SimulatedGroup(STORE, { seed: 1, machines: ["a", "b", "c"], founders: 3 });
  const client = new RetryingClient(group);
  const expirers = new SimulatedLeaseExpirers(client);
  let lease = 0;
  client.command({ caller: "client", action: { kind: "grant_lease", ttlMs: TTL_MS } }, (answer) => {
    if (answer.kind === "lease") lease = answer.lease;
  });
  group.runUntil("a lease", () => lease !== 0, 5 * SECOND);
  const put = { kind: "put", key: "mine", value: new Uint8Array(0), isText: true, lease } as const;
  const action = { kind: "transaction", conditions: [], success: [put], failure: [] } as const;
  client.command({ caller: "client", action }, () => {});

  group.run(TTL_MS * 0.9);
  const old = group.leader!;
  group.crash(old.id);
  group.runUntil("a new leader", () => group.leader !== undefined, 5 * SECOND);
  const store = () => group.leader!.machine.store;
  group.run(TTL_MS * 0.9);
  expect(store().lease(lease)).toBeDefined();
  expect(store().range("client", { key: "mine" }).count).toBe(1);
  group.runUntil("the end of the lease", () => store().lease(lease) === undefined, TTL_MS * 0.2);
  expect(store().range("client", { key: "mine" }).count).toBe(0);
  client.stop();
  expirers.stop();
});

test("an election adds less to an agent's short lease than to any other", () => {
  const group = new SimulatedGroup(STORE, { seed: 1, machines: ["a", "b", "c"], founders: 3 });
  const client = new RetryingClient(group);
  const expirers = new SimulatedLeaseExpirers(client);
  const leases: Record<string, number> = {};
  for (const caller of ["nucleus", "client"]) {
    client.command({ caller, action: { kind: "grant_lease", ttlMs: 5 * SECOND } }, (answer) => {
      if (answer.kind === "lease") leases[caller] = answer.lease;
    });
  }
  group.runUntil("two leases", () => Object.keys(leases).length === 2, 5 * SECOND);
  group.run(SECOND);
  group.crash(group.leader!.id);
  group.runUntil("a new leader", () => group.leader !== undefined, 5 * SECOND);
  const left = () => Object.keys(leases).filter((caller) => group.leader!.machine.store.lease(leases[caller]!)).sort();
  group.run(4.45 * SECOND);
  expect(left()).toEqual(["client", "nucleus"]);
  group.run(0.15 * SECOND);
  expect(left()).toEqual(["client"]);
  client.stop();
  expirers.stop();
});
