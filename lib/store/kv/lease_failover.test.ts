import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { SimulatedGroup } from "../../raft/core/testing/simulated_group.ts";
import { Asker } from "./testing/asker.ts";
import { LeaseKeepers } from "./testing/lease_keepers.ts";
import { STORE } from "./testing/store_machine.ts";

const TTL_MS = 2_000;

test("a lease has its full time after a change of leaders, and ends then with its keys", () => {
  const group = new SimulatedGroup(STORE, { seed: 1, machines: ["a", "b", "c"], founders: 3 });
  const asker = new Asker(group);
  const keepers = new LeaseKeepers(asker);
  let lease = 0;
  asker.command({ caller: "client", action: { kind: "grant_lease", ttlMs: TTL_MS } }, (answer) => {
    if (answer.kind === "lease") lease = answer.lease;
  });
  group.runUntil("a lease", () => lease !== 0, 5 * SECOND);
  const put = { kind: "put", key: "mine", value: new Uint8Array(0), isText: true, lease } as const;
  const action = { kind: "transaction", conditions: [], success: [put], failure: [] } as const;
  asker.command({ caller: "client", action }, () => {});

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
  asker.stop();
  keepers.stop();
});
