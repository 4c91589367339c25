/** The hosts, builds and `uses` of an application. The tests build on each other. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { BACKUP_KEY_SECRET } from "../../lib/package/mod.ts";
import type { HttpSite } from "../../lib/service/agent_api/mod.ts";
import { ClusterNode, until } from "../harness/mod.ts";
import { DEPLOY, wordSource, writeService } from "./app_fixture.ts";

const node = new ClusterNode("ann");
const BUILD = 'build = ["sh", "-c", "rm -rf dist; mkdir dist; echo page >dist/index.html"]';

beforeAll(() => node.up());
afterAll(() => node[Symbol.asyncDispose]());

function writeSite(name: string, host: string): void {
  node.write("shop/cell.toml", "[app]\n");
  node.write(`shop/${name}/cell.toml`, `[cell]\n${BUILD}\n[cell.http]\nhosts = ["${host}"]\nstatic = "dist"\n`);
}

function remove(name: string): void {
  rmSync(join(node.folder, "shop", name), { recursive: true });
}

async function untilOwner(service: string): Promise<void> {
  const owner = async () => (await node.ask<HttpSite[]>("sites")).find(({ hosts }) => hosts.includes("shop.test"));
  await until(async () => (await owner())?.service === service, `${service} to have the host`);
}

test("a build with the same output changes nothing", async () => {
  writeSite("web", "shop.test");
  await node.ok(DEPLOY);
  expect((await node.ok(DEPLOY)).stderr).toContain("shop is up to date");
});

test("a service whose cell.toml has an editor's .txt is not skipped", async () => {
  node.write("shop/notes/cell.toml.txt", "");
  expect((await node.cell(DEPLOY)).stderr).toContain("Rename it to cell.toml");
  remove("notes");
});

test("one deploy moves a host, and a rollback moves it back", async () => {
  writeSite("front", "shop.test");
  expect((await node.cell(DEPLOY)).stderr).toContain("both front and web claim shop.test");
  writeSite("web", "old.test");
  expect(await node.json([...DEPLOY, "--json"])).toMatchObject({ steps: [["front"], ["web"]] });
  await untilOwner("front");
  await node.ok(["rollback", "./shop"]);
  await untilOwner("web");
  expect((await node.cell(["deploy", "shop/front"])).stderr).toContain("shop.test belongs to web");
});

test("a renamed service takes its host along with --prune, and no rollback stops it", async () => {
  ["front", "web"].forEach(remove);
  writeSite("site", "shop.test");
  expect((await node.cell(DEPLOY)).stderr).toContain("shop.test belongs to web");
  await node.ok([...DEPLOY, "--prune"]);
  await untilOwner("site");
  expect((await node.cell(["rollback", "./shop"])).stderr).toContain("it would stop site");
});

test("a service comes after those that it uses, and --prune spares the key of a backup", async () => {
  remove("site");
  writeService(node, "api", wordSource("one"), '[cell]\nuses = ["db"]\n');
  node.write("shop/db/cell.toml", '[cell]\ncommand = ["sleep", "60"]\n[cell.tcp]\n');
  expect(await node.json([...DEPLOY, "--dry-run", "--json"])).toMatchObject({ steps: [["db"], ["api"]] });
  expect((await node.cell([...DEPLOY, "--prune"])).stderr).toContain("would remove every service");
  await node.ok(["secret", "set", "site", BACKUP_KEY_SECRET], { stdin: "0123456789abcdef".repeat(3) });
  expect((await node.cell([...DEPLOY, "--prune", "--force"])).stderr).toContain("site has the key of a backup");
});
