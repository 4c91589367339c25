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
  const cell = (...words: string[]): Promise<Finished> => machine.cell(words, { cwd: join(machine.root, "loans") });
  machine.save({
    "words/words.ts": "export const exclaim = (text: string): string => `${text}!`;",
    "catalog/catalog.ts": catalog("one", "row"),
    "loans/loans.ts": `import { find } from "cell:catalog";
      export async function borrow() { console.log("lent"); return (await find()).title; }`,
  });
  const dev = await machine.dev();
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
