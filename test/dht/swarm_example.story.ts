import { expect, test } from "bun:test";
import { join } from "node:path";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { CommandMachine } from "../harness/mod.ts";

const SCRIPT = join(import.meta.dir, "../../examples/dht-swarm.sh");
/** More nodes than the 20 that hold each value. */
const [NODES, KEYS] = IS_SOAK ? [50, 100] : [24, 10];

test(`the example script starts ${NODES} nodes, puts ${KEYS} keys, kills half and gets all`, async () => {
  await using machine = new CommandMachine();
  const { exit, stdout, stderr } = await machine.script(machine.write("swarm.sh", `sh '${SCRIPT}' ${NODES} ${KEYS}`));
  expect({ exit, stdout, stderr }).toMatchObject({ exit: 0 });
  expect(stdout).toEndWith(`\n${KEYS} of ${KEYS} values were found\n`);
}, 300_000);
