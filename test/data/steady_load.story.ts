/**
 * Ordinary load does not cost a service its shortest lease. A soak runs it for an hour.
 *
 * @soak 62 minutes
 * @exclusive
 */
import { expect, test } from "bun:test";
import { HOUR, MINUTE, MS, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { HomeStage, whyNoHomeStage } from "../harness/mod.ts";
import { deployOrders, settledOwner, workerPid } from "./fixtures/short_lease_stage.ts";

const LOAD_MS = IS_SOAK ? 1 * HOUR : 15 * SECOND;
/** Each call starts a `cell`, which loads the machines more than the call does. */
const TURN_MS_MIN = 500 * MS;

test.skipIf(whyNoHomeStage() !== undefined)("ordinary load moves no data, and restarts nothing", async () => {
  await using stage = await HomeStage.start({ rttMs: 30 });
  const owner = await deployOrders(stage);
  const pid = await workerPid(stage.node(owner));
  const endMs = performance.now() + LOAD_MS;
  let writes = 0;
  await Promise.all(stage.cluster.nodes.map(async (node) => {
    while (performance.now() < endMs) {
      const paced = Bun.sleep(TURN_MS_MIN);
      await node.call("orders", "sql", "INSERT INTO rows (note) VALUES (randomblob(2000))");
      writes++;
      await paced;
    }
  }));
  console.log(`${writes} writes in ${LOAD_MS / SECOND} s`);
  expect(await settledOwner(stage.node("vps"))).toBe(owner);
  expect([await workerPid(stage.node(owner)), pid]).toEqual([pid, expect.any(Number)]);
  expect(await stage.node("vps").call<string>("orders", "sql", "SELECT count(*) FROM rows")).toBe(String(writes));
}, LOAD_MS + 4 * MINUTE);
