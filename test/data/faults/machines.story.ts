/**
 * After each fault the histories are linearizable, no answered upload is lost, and all copies are whole and equal.
 *
 * @soak 15 minutes
 * @exclusive because its clients keep the cores busy
 */
import { expect } from "bun:test";
import { IS_SOAK } from "../../../lib/base/testing/mod.ts";
import { until } from "../../harness/mod.ts";
import * as faults from "./faults.ts";
import { type Round, testsOnOneStage } from "./shared_scene.ts";

const test = testsOnOneStage();
const inSoak = (title: string, round: Round): void => test(title, round, IS_SOAK);

test("the owner's agent restarts, and then it, the workers and both are killed", async (scene) => {
  await scene.stage.moveTo("ann");
  for (const fault of [faults.restartAgent, faults.killAgent, faults.killWorkers, faults.kill]) {
    await fault(scene, "ann");
    await scene.clients.untilAnswered();
  }
});

inSoak("the disk of a follower is full, and then that of the owner", async (scene) => {
  await scene.stage.moveTo("ann");
  await faults.fillDisk(scene, "bob");
  await scene.stage.untilInSync();
  await faults.fillDisk(scene, "ann");
});

inSoak("a move to a full disk says why it waits, and completes when there is room", async ({ stage }) => {
  await stage.moveTo("ann");
  const copies = async () => (await stage.status("plain"))?.copies ?? [];
  const fillUntil = (holds: () => Promise<boolean> | boolean, what: string) =>
    until(() => stage.disk("bob").fill().then(holds), what);
  await fillUntil(async () => (await copies()).some(({ error }) => error !== null), "the disk to refuse writes");
  let hasEnded = false;
  const moving = stage.node("vps").cell(["move", "plain", "ann", "bob"]).finally(() => hasEnded = true);
  await fillUntil(() => hasEnded, "cell move to end");
  expect((await moving).stderr).toMatch(/cannot be copied to bob: .*(ENOSPC|full)/);
  stage.disk("bob").free();
  await until(async () => (await copies())[0]?.node === "bob", "bob to own the data");
});

test("all machines lose their power while syncs are put off, and the owner comes back last", async (scene) => {
  await scene.stage.moveTo("ann");
  await using _load = await faults.putOffSyncs(scene, "ann");
  await faults.cutAllPower(scene, "ann");
});

test("the owner is cut off with its clients", async (scene) => {
  await scene.stage.moveTo("vps");
  await faults.partition(scene, "vps");
});

test("a machine freezes that owns one service and follows the others", async (scene) => {
  await scene.stage.moveTo("vps", ["drizzle"]);
  await faults.freeze(scene, "vps");
});

inSoak("the owner freezes", async (scene) => {
  await scene.stage.moveTo("bob");
  await faults.freeze(scene, "bob");
});

inSoak("the owner's home is deleted while its processes run", async (scene) => {
  await scene.stage.moveTo("bob");
  await faults.deleteHome(scene, "bob");
});
