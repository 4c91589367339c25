import { expect, test } from "bun:test";
import { join } from "node:path";
import { CommandMachine } from "../harness/mod.ts";

const SCRIPT = join(import.meta.dir, "../../examples/dht-swarm.sh");

test("the example script starts 50 nodes, puts 100 keys, kills half and gets all", async () => {
  await using machine = new CommandMachine();
  const { exit, stdout, stderr } = await machine.script(SCRIPT);
  expect({ exit, stdout, stderr }).toMatchObject({ exit: 0 });
  expect(stdout).toEndWith("\n100 of 100 values were found\n");
}, 300_000);
