import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { COMMAND, CommandMachine } from "../../test/harness/mod.ts";

test("long output that is appended to a file follows its text without a gap", async () => {
  await using machine = new CommandMachine();
  const file = machine.write("log", "before\n");
  await machine.cell(["-c", '"$@" help commands >> log', "sh", ...COMMAND], { command: ["sh"] });
  expect(readFileSync(file, "utf8")).toMatch(/^before\n[^\0]{2048,}$/);
});
