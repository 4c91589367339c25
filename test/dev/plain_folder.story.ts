import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { Finished } from "../harness/mod.ts";
import { DevMachine } from "./dev_machine.ts";

function catalog(word: string, ofShelf: string): string {
  return `import { exclaim } from "../words/words.ts";
export function find(): { title: string } { return { title: exclaim("${word}") }; }
export function shelf(): { ${ofShelf}: number } { return { ${ofShelf}: 1 }; }`;
}

test("cell dev runs folders without cell.toml, and commands in its folder reach it", async () => {
  await using machine = new DevMachine();
  const cwd = join(machine.root, "loans");
  const cell = (...words: string[]): Promise<Finished> =>
    machine.cell(words, { cwd, env: { CELL_HOME: "", HOME: machine.folder } });
  machine.save({
    "words/words.ts": "export const exclaim = (text: string): string => `${text}!`;",
    "catalog/catalog.ts": catalog("one", "row"),
    "loans/loans.ts": `import { find } from "cell:catalog";
      export async function borrow() { console.log("lent"); return (await find()).title; }`,
  });
  const waiting = cell("wait", "up", "loans", "--timeout", "40s");
  const dev = await machine.dev();
  expect((await waiting).exit).toBe(0);
  for (const words of [["describe", "loans"], ["events"], ["publish", "lent"], ["status"]]) {
    expect([words, (await cell(...words)).exit]).toEqual([words, 0]);
  }
  // A script that names a home means that node.
  expect((await machine.cell(["call", "loans", "borrow"], { cwd })).stderr).toContain("Nothing is running here");
  expect(dev.stderr).toContain("2 services up");
  expect(existsSync(join(machine.root, "cell.toml"))).toBeFalse();
  expect(await cell("call", "loans", "borrow")).toMatchObject({ exit: 0, stdout: '"one!"\n' });
  expect((await cell("logs", "loans")).stdout).toContain("lent");
  expect((await machine.cell(["call", "loans", "borrow"])).stderr).toContain("Nothing is running here");

  const pidOfLoans = async (): Promise<number> => JSON.parse((await cell("ps", "loans", "--json")).stdout)[0].pid;
  const pid = await pidOfLoans();
  machine.save({ "catalog/catalog.ts": catalog("two", "line") });
  await machine.untilAnswer("loans", "borrow", "two!");
  machine.save({ "catalog/catalog.ts": catalog("three", "line") });
  await machine.untilAnswer("loans", "borrow", "three!");
  expect(await pidOfLoans()).toBe(pid);

  machine.save({ "catalog/catalog.ts": catalog("four", "line").replaceAll("title", "name") });
  await machine.untilSaid("Property 'title' does not exist");
}, MINUTE);

test("check, dev and deploy name a handler that cannot take its event, and dev logs the dead letter", async () => {
  await using machine = new DevMachine();
  const cell = (...words: string[]): Promise<Finished> => machine.cell(words, { cwd: machine.root });
  const mailer = (field: string): string =>
    `import { method } from "cell";
    export const mail = method({ on: "placed" }, async (order: { ${field}: number }) => console.log(order));`;
  machine.save({
    "cell.toml": "[app]",
    "orders/cell.toml": "",
    "mailer/cell.toml": "",
    "orders/orders.ts": `import { event } from "cell";
      const placed = event<{ count: number }>("placed");
      export async function place(): Promise<void> { await placed({ count: 1 }); }`,
    "mailer/mailer.ts": mailer("count"),
  });
  await cell("up");
  expect(await cell("deploy", ".")).toMatchObject({ exit: 0 });
  machine.save({ "mailer/mailer.ts": mailer("amount") });
  const problem = "this handler cannot take placed as orders publishes it";
  expect(await cell("check")).toMatchObject({ exit: 1, stdout: expect.stringContaining(problem) });
  expect((await cell("deploy", ".")).stderr).toContain(problem);
  expect(await cell("wait", "synced", "orders")).toMatchObject({ stderr: expect.stringContaining("no [cell.data]") });
  expect((await machine.dev()).stderr).toContain(problem);
  await machine.inDev("call", "orders", "place");
  await machine.untilSaid("is a dead letter");
}, 2 * MINUTE);

test("the errors in a folder that is no application name the next step", async () => {
  await using machine = new DevMachine();
  const cell = (...words: string[]): Promise<Finished> => machine.cell(words, { cwd: machine.root });
  machine.save({
    "stock.ts": "export function left(): number { return 1; }",
    "orders.ts":
      'import { left } from "cell:stock";\nexport async function ask(): Promise<number> { return await left(); }',
    "a.test.ts": 'import { event } from "cell";\nawait event("placed")({});',
    "report.xml": '<testcase name="stale" />',
  });
  expect((await cell("dev")).stderr).toStartWith("error: for several services, give each a folder");
  expect((await cell("check", "orders.ts", "stock.ts")).stdout).toContain("give each service a folder");
  const tested = await cell("test", "--json", "--junit", "report.xml");
  expect(JSON.parse(tested.stdout)).toMatchObject({ passed: 0, failed: 1 });
  expect(tested.stderr).toContain("mockEvent");
  expect((await cell("add", "mysql")).stderr).toContain("cell add mariadb");
  machine.save({ "cell.toml": '[cell]\ncommand = ["true"]' });
  expect((await cell("check")).exit).toBe(0);
  machine.save({ "cell.toml": '[cell]\ncomand = ["true"]' });
  expect((await cell("check")).stderr).toContain("Did you mean command?");
}, MINUTE);
