/**
 * @soak 7 minutes
 * @exclusive in a soak
 */
import { expect, test } from "bun:test";
import { availableParallelism } from "node:os";
import { MINUTE } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { whyNoHomeStage } from "../harness/mod.ts";
import { Site } from "./site.ts";
import { visitDuring } from "./visitor.ts";

const BUSY_MS = 5 * MINUTE;
const BUSY_COUNT = 8 * availableParallelism();
const story = test.skipIf(!IS_SOAK || whyNoHomeStage() !== undefined);

/** The processes of each node, and its part in the data. */
function stateOf(site: Site): Promise<unknown> {
  return Promise.all(site.stage.cluster.nodes.map(async (node) => {
    const { role, epoch, fence } = await site.dataStatus(node);
    return { role, epoch, fence, pids: (await site.instances(node)).map(({ instance, pid }) => `${instance} ${pid}`) };
  }));
}

story("eight busy processes for each core restart no service and move no data", async () => {
  await using site = await Site.start({});
  const before = await stateOf(site);
  const { count, failures, slowestMs } = await visitDuring(site, async () => {
    await using busy = new AsyncDisposableStack();
    // Each has a session of its own, because Linux may share the processor equally between sessions.
    for (let n = 0; n < BUSY_COUNT; n++) busy.use(Bun.spawn(["sh", "-c", "while :; do :; done"], { detached: true }));
    await Bun.sleep(BUSY_MS);
  });
  console.log(`${failures.length} of ${count} requests failed, and the slowest answer took ${slowestMs} ms`);
  expect(await stateOf(site)).toEqual(before);
  expect(failures).toEqual([]);
}, BUSY_MS + 5 * MINUTE);
