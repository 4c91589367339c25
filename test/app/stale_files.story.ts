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

test("a deploy names a changed database that stays as it is", async () => {
  await using node = new ClusterNode("ann");
  await node.up();
  node.write("search/cell.toml", `[cell]\n${WORKER}`);
  const deploy = async (table: string): Promise<string> => {
    using database = new Database(join(node.folder, "search/index.db"));
    database.run(`create table if not exists ${table}(x)`);
    return (await node.ok(["deploy", "search", "--observe", "0"])).stderr;
  };
  expect(await deploy("first") + await deploy("first")).not.toContain("index.db has changed");
  expect(await deploy("second")).toMatch(/index\.db has changed here.*give it a new name/);
  expect((await node.cell(["exec", "search", "--", "grep", "-c", "second", "index.db"])).stdout).toBe("0\n");
}, MINUTE);
