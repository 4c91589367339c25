import { expect, test } from "bun:test";
import { join } from "node:path";
import { CommandMachine } from "../harness/mod.ts";

const SCRIPT = join(import.meta.dir, "../../examples/counter-cluster.sh");

test("the example script counts exactly on three nodes while leaders are killed", async () => {
  await using machine = new CommandMachine();
  const { exit, stdout, stderr } = await machine.script(SCRIPT);
  expect({ exit, stdout, stderr }).toMatchObject({ exit: 0 });
  expect(stdout).toEndWith("\n24\n24\n24\n");
});
