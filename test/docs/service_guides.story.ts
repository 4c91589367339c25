/** Follows the guides to services from an empty home: it saves the files that a guide shows, and types its commands. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CommandMachine } from "../harness/mod.ts";
import { recipe, type } from "../recipes/manual.ts";

/** Saves each block of a guide that begins with its file's name, and types the commands below the guide's title. */
async function follow(machine: CommandMachine, guide: string): Promise<string> {
  const text = readFileSync(join(import.meta.dir, `../../docs/services/${guide}.md`), "utf8");
  for (const [, source, name] of text.matchAll(/^```ts\n(\/\/ (\w+\.ts)\n[\s\S]*?)^```/gm)) {
    machine.write(name!, source!);
  }
  const title = text.slice("# ".length, text.indexOf("\n"));
  // `recipe` also finds the lines of a code block that are indented twice.
  const commands = recipe(`services/${guide}`, title).filter((line) => line.startsWith("cell "));
  return (await type(machine, commands)).stdout;
}

/** Waits until the log of a service has a text. */
async function untilLogged(machine: CommandMachine, service: string, text: string): Promise<void> {
  const logs = machine.start(["logs", service, "--follow"]);
  await logs.until(() => logs.stdout.includes(text), `"${text}" in the log of ${service}`);
}

test("the handler of the guide to events gets the service's event and the command's", async () => {
  await using machine = new CommandMachine();
  expect(await follow(machine, "events")).toContain("1 handler");
  await untilLogged(machine, "orders", "ada owes 250");
  await untilLogged(machine, "orders", "bob owes 100");
});

test("the guide to schedules starts an extra run", async () => {
  await using machine = new CommandMachine();
  await follow(machine, "schedules");
  await untilLogged(machine, "reports", "the report of ");
});

test("the guide to keys stores a message in one room only", async () => {
  await using machine = new CommandMachine();
  await follow(machine, "keys");
  expect((await machine.cell(["call", "rooms", "count", "lobby"])).stdout).toBe("1\n");
  expect((await machine.cell(["call", "rooms", "count", "attic"])).stdout).toBe("0\n");
});

test("the order of the guide to workflows is shipped", async () => {
  await using machine = new CommandMachine();
  expect(await follow(machine, "workflows")).toBe('"shipped"\n');
});

test("the model of the guide to macros has the properties that the first macro adds", async () => {
  await using machine = new CommandMachine();
  await follow(machine, "macros");
  expect(readFileSync(join(machine.folder, "models/order.py"), "utf8")).toContain("changedAt");
});
