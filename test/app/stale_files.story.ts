import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { ClusterNode } from "../harness/mod.ts";
import { DEPLOY, writeService } from "./app_fixture.ts";

const WORKER = 'command = ["sh", "-c", "while :; do sleep 1; done"]\n';

test("the install of a fresh clone runs before the types are read", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  const install = '["npm", "install", "--omit=dev", "--offline", "--no-audit", "--cpu={arch}"]';
  const source = 'import { text } from "greeting";\nexport function word(): string { return text; }';
  writeService(node, "web", source, `[cell]\nbuild = [${install}]\n`);
  node.write("shop/web/package.json", '{ "dependencies": { "greeting": "file:greeting" } }');
  node.write("shop/web/greeting/package.json", '{ "name": "greeting", "version": "1.0.0" }');
  node.write("shop/web/greeting/index.js", 'exports.text = "hello";');
  await node.ok(DEPLOY);
  expect(await node.call<string>("web", "word")).toBe("hello");
}, MINUTE);

test("a deploy names what the build has made and the package leaves out", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  node.write("web/.gitignore", ".next\n.turbo\nuploads\n");
  node.write("web/uploads/old.png", "");
  const deploy = async (settings: string): Promise<string> => {
    const build = 'build = ["sh", "-c", "mkdir -p .next/server .turbo; date | tee .next/server/page .turbo/log"]\n';
    node.write("web/cell.toml", `[cell]\n${WORKER}${build}${settings}`);
    return (await node.ok(["deploy", "web", "--dry-run"])).stderr;
  };
  expect(await deploy("")).toContain("the build has made .next, which is not packed, because .gitignore names it");
  for (const key of ["files", "exclude"]) expect(await deploy(`${key} = [".next"]\n`)).not.toContain("not packed");
}, MINUTE);

test.each([[[]], [["--keep", "1"]]])(
  "with %j, a build does not go without an earlier public variable",
  async (options) => {
    await using node = new ClusterNode("ann");
    await node.up();
    node.write("web/cell.toml", `[cell]\n${WORKER}build = ["true"]\n`);
    const deploy = ["deploy", "web", "--observe", "0", ...options];
    await node.ok([...deploy, "--env", "VITE_API=one", "--env", "LEVEL=debug"]);
    expect(await node.cell(deploy)).toMatchObject({ exit: 1, stderr: expect.stringContaining("it has VITE_API from") });
    await node.ok([...deploy, "--env", "VITE_API=one", "--dry-run"]);
  },
  MINUTE,
);

test("a deploy stops if its database would not arrive, and never replaces the node's", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  const deploy = async (table: string, settings = "", ...options: string[]): Promise<string> => {
    node.write("search/cell.toml", `[cell]\n${WORKER}${settings}`);
    using database = new Database(join(node.folder, "search/index.db"));
    database.run(`create table if not exists ${table}(x)`);
    const { exit, stderr } = await node.cell(["deploy", "search", "--observe", "0", ...options]);
    return `${exit === 0 ? "deployed" : "stopped"} ${stderr}`;
  };
  const REFUSED = /^stopped.*the node has another index\.db/s;
  expect([await deploy("first"), await deploy("first")]).toEqual(Array(2).fill(expect.stringMatching(/^deployed/)));
  expect(await deploy("second", "", "--force")).toMatch(REFUSED);
  await node.ok(["rm", "search"]);
  expect(await deploy("second")).toMatch(REFUSED);
  expect(await deploy("second", 'writable = ["index.db"]')).toStartWith("deployed");
  expect((await node.cell(["exec", "search", "--", "grep", "-c", "second", "index.db"])).stdout).toBe("0\n");
}, MINUTE);

test("a typed service reads the databases that it was deployed with, also in WAL mode", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  node.write("prices/cell.toml", '[cell]\nfiles = ["data"]');
  node.write("prices/data/.keep", "");
  node.write(
    "prices/index.ts",
    `import { Database } from "bun:sqlite";
    export function read(name: string): number {
      using database = new Database("data/" + name);
      if (name.endsWith(".db")) database.run("pragma journal_mode = wal");
      return database.query<{ price: number }, []>("select price from prices").get()!.price;
    }`,
  );
  const names = ["tea.db", "tea.catalog"];
  using open = new DisposableStack();
  const databases = names.map((name) => open.use(new Database(join(node.folder, "prices/data", name))));
  for (const one of databases) {
    one.run("pragma journal_mode = wal; create table prices(price); insert into prices values(0)");
  }
  for (const price of [10, 20]) {
    for (const one of databases) one.run(`update prices set price = ${price}`);
    await node.ok(["deploy", "prices", "--observe", "0"]);
    for (const name of names) expect(await node.call<number>("prices", "read", name)).toBe(price);
  }
}, MINUTE);
