/**
 * Failovers on the home stage with the preset "wan". The story measures times, so it runs only in a soak.
 *
 * @exclusive
 */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, type HomeMachine, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { SQL_SERVICE } from "./fixtures/sql_service.ts";

/** Gossip alone needs at least 35 s to declare a node failed. */
const FAILOVER_MS_MAX = 30 * SECOND;
const STALL_MS = 5 * SECOND;

/** Waits until any one machine may be lost, and returns the owner's. */
async function settledOwner(node: ClusterNode): Promise<HomeMachine> {
  const owner = async (): Promise<string | undefined> => {
    const members = await node.json<MemberStatus[]>(["consensus", "members", "--json"]);
    const { copies } = await node.json<OwnedDataStatus>(["data", "orders", "--json"]);
    const voters = members.filter(({ role, is_reachable }) => role !== "learner" && is_reachable);
    const isInSync = copies.map(({ state }) => state).join() === "owner,in sync,in sync";
    return voters.length === 3 && isInSync ? copies[0]!.node : undefined;
  };
  return await until(() => owner().catch(() => undefined), "three copies and three voters", 2 * MINUTE) as HomeMachine;
}

test.skipIf(!IS_SOAK || whyNoHomeStage() !== undefined)(
  "the owner keeps its service through a restart and a stall, and loses it with its lease after a power cut",
  async () => {
    const options = { network: ['preset = "wan"'] };
    await using stage = await HomeStage.start({ rttMs: 30, nodes: { vps: options, ann: options, bob: options } });
    const vps = stage.node("vps");
    await untilNodeSpecsKnown(stage.cluster.nodes);
    vps.write("orders/orders.ts", SQL_SERVICE);
    vps.write("orders/cell.toml", "[cell.data]\ncopies = 3");
    await vps.ok(["deploy", "orders"]);
    const first = await settledOwner(vps);
    if (first !== "vps") await vps.ok(["move", "orders", first, "vps"]);
    await vps.call("orders", "sql", "CREATE TABLE lost (machine TEXT UNIQUE)");

    await vps.ok(["restart", "nucleus"]);
    expect(await settledOwner(vps)).toBe("vps");
    vps.freeze();
    await Bun.sleep(STALL_MS);
    vps.thaw();
    expect(await settledOwner(vps)).toBe("vps");

    for (const caller of [stage.node("ann"), vps]) {
      const owner = await settledOwner(caller);
      const cutAtMs = performance.now();
      await stage.cutPower(owner);
      const write = ["call", "orders", "sql", `REPLACE INTO lost VALUES ('${owner}')`];
      await until(async () => (await caller.cell(write)).exit === 0, "an answered write", 2 * MINUTE);
      const failoverMs = performance.now() - cutAtMs;
      console.log(`without ${owner}, a write was answered after ${(failoverMs / SECOND).toFixed(1)} s`);
      expect(failoverMs).toBeLessThan(FAILOVER_MS_MAX);
      await stage.boot(owner);
    }
    expect(await vps.call<string>("orders", "sql", "SELECT count(*) FROM lost")).toBe("2");
  },
  SOAK_LIMIT_MS,
);
