import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { CommandMachine } from "../harness/mod.ts";

const SCRIPT = join(import.meta.dir, "../../examples/lose-a-machine.sh");

test.skipIf(process.platform !== "linux")("the example loses its owner three times, and no answered row", async () => {
  await using machine = new CommandMachine();
  const { exit, stdout, stderr } = await machine.script(SCRIPT);
  expect(exit, stdout + stderr).toBe(0);
  expect(stdout.match(/^destroying /gm)).toHaveLength(3);
  expect(stdout).toMatch(/^\d\d+ orders were answered, and 0 of them are lost$/m);
}, 6 * MINUTE);
