/**
 * Failovers on the home stage with the preset "wan". The story measures times, so it runs only in a soak.
 *
 * @exclusive
 */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { settledOwner, untilLease } from "./fixtures/short_lease_stage.ts";
import { SQL_SERVICE } from "./fixtures/sql_service.ts";

/** Gossip alone needs at least 35 s to declare a node failed. */
const FAILOVER_MS_MAX = 10 * SECOND;
const STALL_MS = 1.5 * SECOND;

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
      await untilLease(caller, "orders", 5);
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
