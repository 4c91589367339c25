import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { ClusterNode, type Finished, Machine } from "../harness/mod.ts";
import { DEPLOY, releasesOf, writeService } from "./app_fixture.ts";

const TSC = [process.execPath, join(import.meta.dir, "../../node_modules/typescript/lib/tsc.js")];
const LOANS = `import { find } from "cell:catalog";
export async function borrow() {
  const book = await find();
  return { by: book.author };
}`;

function catalog(ofBook = "author", ofShelf = "row"): string {
  return `export function find(): { ${ofBook}: string } { return { ${ofBook}: "ada" }; }
export function shelf(): { ${ofShelf}: number } { return { ${ofShelf}: 1 }; }`;
}

async function expectTscPasses(machine: Machine, cwd: string): Promise<void> {
  const { exit, stdout } = await machine.cell(["--noEmit"], { command: TSC, cwd, env: { BUN_BE_BUN: "1" } });
  expect({ exit, stdout }).toEqual({ exit: 0, stdout: "" });
}

test("a new application passes tsc, and so does its clone after cell check", async () => {
  await using machine = new Machine();
  const cwd = join(machine.folder, "shop");
  expect((await machine.cell(["new", "shop", "--app"])).exit).toBe(0);
  await expectTscPasses(machine, cwd);
  for (const ignored of ["node_modules", ".cell/types/node_modules"]) rmSync(join(cwd, ignored), { recursive: true });
  expect((await machine.cell(["check"], { cwd })).exit).toBe(0);
  await expectTscPasses(machine, cwd);
}, 2 * MINUTE);

test("services that were written by hand are checked against each other, and get the editor's settings", async () => {
  await using machine = new Machine();
  const cwd = join(machine.folder, "library");
  const cell = (...words: string[]): Promise<Finished> => machine.cell(words, { cwd });
  machine.write("library/catalog/catalog.ts", catalog());
  machine.write("library/loans/loans.ts", LOANS);
  const alone = await cell("run", "loans/loans.ts");
  expect(alone.stderr).toContain('the types of "cell:catalog" are not known, because catalog is not running');
  expect((await cell("deploy", ".")).stderr).toContain(
    "echo '[app]' > cell.toml && touch catalog/cell.toml loans/cell.toml",
  );

  const { created } = JSON.parse((await cell("new", ".", "--json")).stdout);
  expect(created).toEqual([join(cwd, "tsconfig.json"), join(cwd, ".gitignore")]);
  expect(await cell("check", "loans/loans.ts")).toMatchObject({ exit: 0 });
  await expectTscPasses(machine, cwd);

  machine.write("library/catalog/catalog.ts", catalog("authors"));
  const { problems } = JSON.parse((await cell("check", "--json")).stdout);
  expect(problems).toContainEqual(expect.objectContaining({ code: "TS2551", line: 4 }));
}, 2 * MINUTE);

test("a deploy leaves a caller alone unless its own types change, and then names the field", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  writeService(node, "catalog", catalog());
  const loans = writeService(node, "loans", LOANS);
  await node.ok(DEPLOY);
  for (const [index, ofShelf] of ["line", "level"].entries()) {
    writeService(node, "catalog", catalog("author", ofShelf));
    await node.ok([...DEPLOY, "--breaking"]);
    expect(await releasesOf(node)).toEqual({ catalog: index + 2, loans: 1 });
    expect(await node.call<unknown>("loans", "borrow")).toEqual({ by: "ada" });
    expect(await node.ask("kept", "catalog")).not.toHaveProperty("oldSpecies");
  }

  writeService(node, "catalog", catalog("authors"));
  const { exit, stderr } = await node.cell(DEPLOY);
  expect([exit, stderr]).toEqual([1, expect.stringContaining("Property 'author' does not exist")]);
  expect(stderr).not.toContain("the type is any");
  // One file is checked against the service that runs, which still has the field.
  expect(await node.cell(["check", join(loans, "index.ts")])).toMatchObject({ exit: 0 });
}, 2 * MINUTE);

test("a wrong mock shows the test's own line first, and --json counts the tests", async () => {
  await using machine = new Machine();
  machine.write("cell.toml", "[app]\n");
  for (const [name, source] of Object.entries({ catalog: catalog(), loans: LOANS })) {
    machine.write(`${name}/cell.toml`, "");
    machine.write(`${name}/${name}.ts`, source);
  }
  expect((await machine.cell(["new", "."])).exit).toBe(0);
  expect((await machine.cell(["check"])).exit).toBe(0);
  machine.write(
    "loans/loans.test.ts",
    `import { test } from "bun:test";
import { mock } from "cell/test";
import { borrow } from "./loans.ts";
test("right", async () => { using _ = mock("catalog", { find: () => ({ author: "a" }) }); await borrow(); });
test("a <method>", () => { using _ = mock("catalog", { fnid: () => ({ author: "a" }) }); });
test("a result", async () => { using _ = mock("catalog", { find: () => ({ author: 3 }) }); await borrow(); });
test("no handler", async () => { using _ = mock("catalog", {}); await borrow(); });`,
  );
  const { exit, stdout, stderr } = await machine.cell(["test", "--json"]);
  const failures = ["a <method>", "a result", "no handler"].map((name) => ({ file: "loans/loans.test.ts", name }));
  expect([exit, JSON.parse(stdout)]).toEqual([1, { passed: 1, failed: 3, skipped: 0, failures }]);
  const firstFrames = stderr.split("(fail)").slice(0, 3).map((text) => /\bat .*?([\w.]+:\d+):\d+\)?$/m.exec(text)?.[1]);
  expect(firstFrames, stderr).toEqual([5, 6, 7].map((line) => `loans.test.ts:${line}`));
  expect(stderr).not.toContain("new CellError");
}, MINUTE);
