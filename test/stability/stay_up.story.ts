/** @soak 8 minutes */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { whyNoHomeStage } from "../harness/mod.ts";
import { Site } from "./site.ts";
import { visitDuring } from "./visitor.ts";

/** Longer than a lease. */
const OFFLINE_MS = IS_SOAK ? 2 * MINUTE : 20 * SECOND;

test.skipIf(whyNoHomeStage() !== undefined).each(
  [
    [["ann"], "the cluster has fewer than three members"],
    [["ann", "bob"], "vps is the only public node"],
  ] as const,
)(
  "with stay_up, no request at the VPS fails while the boards %j reboot and the home is offline",
  async (boards, reason) => {
    const nodes = Object.fromEntries(["vps", ...boards].map((name) => [name, {}]));
    await using site = await Site.start({ nodes, isPublic: true, data: "stay_up = true" });
    const { stage, vps } = site;
    const { fence } = await site.dataStatus();

    const { count, failures, slowestMs } = await visitDuring(site, async () => {
      for (const board of boards) await stage.shutDown(board);
      for (const board of boards) await stage.boot(board);
      await site.settle();
      {
        using _cut = stage.network.isolate("vps");
        await Bun.sleep(OFFLINE_MS / 2);
        expect((await vps.ok(["health"])).stderr).toMatch(/Writes answered since \S+ may exist only on vps/);
        for (const board of boards) await stage.cutPower(board);
        for (const board of boards) await stage.boot(board);
        await Bun.sleep(OFFLINE_MS / 2);
      }
      await site.settle();
    });
    console.log(`${failures.length} of ${count} requests failed, and the slowest answer took ${slowestMs} ms`);
    expect(failures).toEqual([]);
    expect(await site.dataStatus()).toMatchObject({ role: "owner", fence });
    expect((await vps.ok(["data", "notes"])).stdout).toContain(`only by cell data takeover, because ${reason}`);

    await vps.ok(["move", "notes", "vps", "ann"]);
    await site.read();
  },
  OFFLINE_MS + 6 * MINUTE,
);
