/**
 * Seeded storms of faults, with the owners spread over the machines. Only a soak plays them, and CELL_SEED repeats
 * the choices of one of its seeds.
 *
 * @soak 25 minutes
 * @exclusive in a soak, because its clients keep the cores busy
 */
import { describe } from "bun:test";
import { Random } from "../../../lib/base/sim/mod.ts";
import { IS_SOAK, soakSize } from "../../../lib/base/testing/mod.ts";
import { MACHINES } from "./data_stage.ts";
import * as faults from "./faults.ts";
import { deployService, SERVICES } from "./services.ts";
import { testsOnOneStage } from "./shared_scene.ts";

const { CELL_SEED } = process.env;
const SEEDS = CELL_SEED === undefined
  ? Array.from({ length: soakSize(1, 1) }, (_, index) => index + 1)
  : [Number(CELL_SEED)];
/** The VPS keeps its home, because it admits the new nodes. */
const OF_BOARDS = [faults.deleteHome, faults.destroy];
const FAULTS = [
  ...OF_BOARDS,
  faults.kill,
  faults.killAgent,
  faults.killWorkers,
  faults.restartAgent,
  faults.freeze,
  faults.partition,
  faults.cutPower,
  faults.cutPowerBriefly,
  faults.cutAllPower,
  faults.fillDisk,
  faults.damageWhileOff,
];
const IS_WANTED = IS_SOAK || CELL_SEED !== undefined;

for (const seed of SEEDS) {
  describe(`no answered write is lost in a storm (seed ${seed})`, () => {
    const random = new Random(seed);
    const test = testsOnOneStage();
    for (const left = [...FAULTS]; left.length > 0;) {
      const fault = left.splice(random.integer(0, left.length - 1), 1)[0]!;
      const machine = random.pick(OF_BOARDS.includes(fault) ? MACHINES.slice(1) : MACHINES);
      const service = random.pick(SERVICES);
      test(`${fault.name} on ${machine}, which owns ${service}`, async (scene) => {
        await scene.stage.moveTo(machine, [service]);
        await fault(scene, machine);
      }, IS_WANTED);
    }
  });
}

for (const seed of SEEDS) {
  describe(`no answered write is lost while failover_after changes (seed ${seed})`, () => {
    const random = new Random(seed);
    const test = testsOnOneStage();
    const keysOf = (value: string): string => `failover_after = "${value}"`;
    for (const fault of FAULTS.filter((one) => !OF_BOARDS.includes(one))) {
      const machine = random.pick(MACHINES);
      const service = random.pick(SERVICES);
      const value = random.pick(["5s", "5s", "8s", "15s"]);
      test(`${fault.name} on ${machine}, as its ${service} gets ${value}`, async (scene) => {
        await scene.stage.moveTo(machine, [service]);
        // The owner exchanges its lease after the deploy, and so during the fault.
        await deployService(scene.stage.node("vps"), service, "", keysOf(value));
        await fault(scene, machine);
      }, IS_WANTED);
    }
  });
}
