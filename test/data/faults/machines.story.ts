/** After each fault the histories are linearizable, no answered upload is lost, and all copies are whole and equal. */
import { IS_SOAK } from "../../../lib/base/testing/mod.ts";
import * as faults from "./faults.ts";
import { testsOnOneStage } from "./shared_scene.ts";

const test = testsOnOneStage(IS_SOAK);

test("the owner's agent restarts, and then it and the workers are killed", async (scene) => {
  await scene.stage.moveTo("ann");
  for (const fault of [faults.restartAgent, faults.killAgent, faults.killWorkers]) {
    await fault(scene, "ann");
    await scene.clients.untilAnswered();
  }
});

test("the disk of a follower is full, and then that of the owner", async (scene) => {
  await scene.stage.moveTo("ann");
  await faults.fillDisk(scene, "bob");
  await scene.stage.untilInSync();
  await faults.fillDisk(scene, "ann");
});

test("all machines lose their power, and the owner comes back last", async (scene) => {
  await scene.stage.moveTo("ann");
  await faults.cutAllPower(scene, "ann");
});

test("the owner is cut off with its clients", async (scene) => {
  await scene.stage.moveTo("vps");
  await faults.partition(scene, "vps");
});

test("the owner freezes", async (scene) => {
  await scene.stage.moveTo("bob");
  await faults.freeze(scene, "bob");
});

test("the owner's home is deleted while its processes run", async (scene) => {
  await scene.stage.moveTo("bob");
  await faults.deleteHome(scene, "bob");
});
