import { afterAll, beforeAll, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { NodeMachine } from "./harness/mod.ts";

const BANK = "export function balance(): number { return 42; }";
const CLOSED = '[cell.access]\nallow = ["teller"]\n';

let machine: NodeMachine;

beforeAll(async () => void (machine = await NodeMachine.up()));
afterAll(() => machine[Symbol.asyncDispose]());

test("the access list of a Cell.toml holds for a deploy and for cell run", async () => {
  machine.write("capitals/Cell.toml", CLOSED);
  expect((await machine.cell(["deploy", machine.write("capitals/bank.ts", BANK)])).exit).toBe(0);
  await machine.start(["run", machine.write("capitals/till.ts", BANK)]).serving();
  for (const service of ["bank", "till"]) {
    expect((await machine.cell(["call", service, "balance"])).stderr).toContain("PERMISSION_DENIED");
  }
});

test("a deploy names a cell.toml.txt, and a Cell.toml further up", async () => {
  machine.write("above/CELL.toml", CLOSED);
  machine.write("above/src/cell.toml.txt", CLOSED);
  const { stderr } = await machine.cell(["deploy", machine.write("above/src/open.ts", BANK)]);
  expect(stderr).toContain("cell.toml.txt is not read. Rename it to cell.toml");
  expect(stderr).toContain("CELL.toml is not read, because it does not stand beside the source");
});

test("cell up and cell doctor name a node.toml.txt", async () => {
  writeFileSync(join(machine.home, "node.toml.txt"), "");
  expect((await machine.cell(["up"])).stderr).toContain("node.toml.txt is not read");
  expect((await machine.cell(["doctor"])).stdout).toContain("node.toml.txt is not read");
});
