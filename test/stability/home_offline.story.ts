/** @soak 12 minutes */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { whyNoHomeStage } from "../harness/mod.ts";
import { MANUAL_FAILOVER, Site } from "./site.ts";
import { visitDuring } from "./visitor.ts";

const OFFLINE_MS = IS_SOAK ? 10 * MINUTE : 40 * SECOND;
const BOARDS = ["ann", "bob"] as const;
const story = test.skipIf(whyNoHomeStage() !== undefined);

story(
  "with manual failover, the VPS serves while the home is offline and reboots, and the copies catch up",
  async () => {
    await using site = await Site.start({ data: MANUAL_FAILOVER });
    const { stage, vps } = site;
    const { fence } = await site.dataStatus();

    const { count, failures, slowestMs } = await visitDuring(site, async () => {
      {
        // The boards still reach each other, so they have the store's majority.
        using _cut = stage.network.isolate("vps");
        await Bun.sleep(OFFLINE_MS / 2);
        for (const board of BOARDS) await stage.cutPower(board);
        for (const board of BOARDS) await stage.boot(board);
        await Bun.sleep(OFFLINE_MS / 2);
      }
      await site.settle();
    });
    console.log(`${failures.length} of ${count} requests failed, and the slowest answer took ${slowestMs} ms`);
    expect(failures).toEqual([]);
    expect(await site.dataStatus()).toMatchObject({ role: "owner", fence });

    await vps.ok(["move", "notes", "vps", "ann"]);
    await site.read();
  },
  OFFLINE_MS + 5 * MINUTE,
);
