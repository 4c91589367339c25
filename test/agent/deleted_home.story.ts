import { expect, test } from "bun:test";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Machine, processesOf, until } from "../harness/mod.ts";
import { HAS_PROC } from "./harness/mod.ts";

const SOURCE = "export function pid(): number { return process.pid; }";

/** A machine with two deployed instances of `shop`. */
async function shop(): Promise<Machine> {
  const machine = new Machine();
  await ok(machine, "up");
  await ok(machine, "deploy", machine.write("shop.ts", SOURCE), "--instances", "2", "--observe", "0");
  return machine;
}

async function ok(machine: Machine, ...args: string[]): Promise<void> {
  expect(await machine.cell(args)).toMatchObject({ exit: 0 });
}

test("an agent that is started after run/ was emptied takes the place of the old one, and nothing runs twice", async () => {
  await using machine = await shop();
  rmSync(join(machine.home, "run"), { recursive: true });
  await ok(machine, "init");
  await ok(machine, "up");
  await ok(machine, "call", "shop", "pid");
  if (HAS_PROC) await until(() => processesOf(machine.home).length === 3, "one agent and two instances to be left");
  await until(async () => (await machine.cell(["health"])).exit === 0, "the node to be healthy");
  await ok(machine, "down");
});

test("after their home was removed agent and services end, and nothing of it comes back", async () => {
  await using machine = await shop();
  const solo = await machine.serve("solo.ts", SOURCE);
  rmSync(machine.home, { recursive: true });
  expect(await solo.exited()).toBe(1);
  expect(solo.stderr).toContain(`error: ${machine.home} was removed or moved, and nobody can find solo any more`);
  if (HAS_PROC) await until(() => processesOf(machine.home).length === 0, "the agent and its services to end");
  expect(existsSync(machine.home)).toBe(false);
});
