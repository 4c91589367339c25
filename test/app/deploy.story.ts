/** An application on a single node. The tests build on each other. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ClusterNode } from "../harness/mod.ts";
import { callerSource, DEPLOY, releasesOf, wordSource, writeService } from "./app_fixture.ts";

const node = new ClusterNode("ann");
const NEEDS_KEY = '[cell]\nsecrets = ["KEY"]\n';
const WRITES_FILE = `await Bun.write("saved.txt", "x");\nexport const key = (): string => process.env.KEY!;\n`;

beforeAll(() => node.up());
afterAll(() => node[Symbol.asyncDispose]());

async function failure(...args: string[]): Promise<string> {
  const { exit, stderr } = await node.cell(args);
  expect(exit, stderr).not.toBe(0);
  return stderr;
}

function publisher(type: string): string {
  return `import { event } from "cell";\nexport const sold = event<{ id: ${type} }>("sold");\n`;
}

function handler(type: string): string {
  return `import { method } from "cell";\nexport const mail = method({ on: "sold" }, (_: { id: ${type} }) => {});\n`;
}

test("missing secrets, wrong types and options of one service stop a first deploy", async () => {
  writeService(node, "mailer", handler("number"), NEEDS_KEY);
  writeService(node, "orders", publisher("string") + wordSource("one"), NEEDS_KEY);
  writeService(node, "web", `${callerSource("orders")}async () => (await called()).toFixed();\n`);
  expect(await failure(...DEPLOY, "--keep", "2")).toContain("--keep is for a single service");
  const commands = (await failure(...DEPLOY)).match(/secret set .*/g)!;
  expect(commands).toEqual(["secret set mailer KEY --new", "secret set orders KEY --new"]);
  for (const command of commands) await node.ok(command.split(" "), { stdin: "hush" });
  expect((await node.cell(["check", "shop"])).stdout).toContain("'toFixed' does not exist on type 'string'");
  expect(await failure(...DEPLOY)).toContain("the types of shop have 1 problem");
  writeService(node, "web", callerSource("orders"));
  expect(await failure(...DEPLOY)).toContain("cannot take sold as orders publishes it");
  writeService(node, "mailer", handler("string"), NEEDS_KEY);
  expect(await node.json([...DEPLOY, "--dry-run", "--json"])).toMatchObject({
    steps: [["mailer"], ["orders"], ["web"]],
  });
  expect(await releasesOf(node)).toEqual({});
});

test("a second deploy skips all, and another application cannot take a name", async () => {
  await node.ok(DEPLOY);
  expect(await node.call<string>("web", "ask")).toBe("one");
  expect((await node.ok(DEPLOY)).stderr).toContain("shop is up to date");
  expect(await failure("rollback", "./shop")).toContain("there is no earlier deploy");
  node.write("shop/cell.toml", '[app]\nname = "blog"\n');
  expect(await failure(...DEPLOY)).toContain("web belongs to the application shop");
  expect(await releasesOf(node)).toEqual({ mailer: 1, orders: 1, web: 1 });
});

test("a breaking change passes only with --breaking, and if all its callers change with it", async () => {
  await node.deploy("report", callerSource("orders"));
  writeService(node, "mailer", handler("number"), NEEDS_KEY);
  writeService(node, "orders", publisher("number") + wordSource("two", "text"), NEEDS_KEY);
  writeService(node, "web", callerSource("orders", "text"));
  expect(await failure(...DEPLOY, "--breaking")).toContain("the new types of orders break report");
  await node.ok(["rm", "report"]);
  expect(await failure(...DEPLOY)).toContain("If it has none, add --breaking");
  await node.ok([...DEPLOY, "--breaking"]);
  expect(await node.call<string>("web", "ask")).toBe("two");
});

test("a failure takes back code, settings and new services, and leaves their secrets and files", async () => {
  await node.deploy("legacy", wordSource("old"));
  writeService(node, "legacy", wordSource("new"));
  const settings = `${NEEDS_KEY}env = { MARK = "!" }\ncluster = { keep = 2 }\n`;
  writeService(node, "orders", publisher("number") + wordSource("three", "text"), settings);
  writeService(node, "files", WRITES_FILE, NEEDS_KEY);
  writeService(node, "late", `${callerSource("orders", "text")}throw new Error("no database");\n`, NEEDS_KEY);
  writeService(node, "web", `${callerSource("orders", "text")}process.exit(1);\n`, "[cell.cluster]\nkeep = 2\n");
  for (const name of ["files", "late"]) await node.ok(["secret", "set", name, "KEY", "--new"], { stdin: "hush" });
  const said = await failure(...DEPLOY);
  expect(said).toContain("no database");
  expect(said).toContain("late and web failed, so the deploy was rolled back");
  expect(Object.keys(await releasesOf(node))).toEqual(["legacy", "mailer", "orders", "web"]);
  expect(await node.call<string>("web", "ask")).toBe("two");
  expect(await node.call<string>("legacy", "word")).toBe("old");
  expect(await node.ask("kept", "orders")).toMatchObject({ keep: 1 });
  expect(existsSync(join(node.home, "data/files/saved.txt"))).toBe(true);
  expect(await node.json(["rollback", "./shop", "--dry-run", "--json"])).toMatchObject({
    steps: [["web"], ["orders"], ["mailer"]],
  });

  writeService(node, "web", callerSource("orders", "text"));
  writeService(node, "late", callerSource("orders", "text"), NEEDS_KEY);
  await node.ok(DEPLOY);
  expect(await node.call<string>("late", "ask")).toBe("three!");
  expect(await node.call<string>("files", "key")).toBe("hush");
});

test("a rollback undoes only what the last deploy has changed, and only once", async () => {
  await node.ok(DEPLOY);
  await node.ok(["scale", "legacy", "2"]);
  await node.ok(["rollback", "./shop"]);
  const releases = await releasesOf(node);
  expect(releases).toMatchObject({ mailer: 2, web: 2 });
  expect(await node.call<string>("web", "ask")).toBe("two");
  expect(await node.ask("kept", "orders")).toMatchObject({ keep: 1 });
  expect(await node.ask("kept", "legacy")).toMatchObject({ keep: 2 });
  expect(await node.ask("kept", "files")).toMatchObject({ isStopped: true });
  await node.ok(["rollback", "./shop"]);
  expect(await releasesOf(node)).toEqual(releases);
});

test("a service that has left the folder goes only with --prune, and not while it has callers", async () => {
  const remove = (name: string) => rmSync(join(node.folder, "shop", name), { recursive: true });
  ["files", "late", "legacy", "orders"].forEach(remove);
  expect((await node.ok(DEPLOY)).stderr).toContain("no longer in the folder: files, late, legacy, orders");
  expect(await failure(...DEPLOY, "--prune")).toContain("orders is still called by web");
  remove("web");
  const { stderr } = await node.ok([...DEPLOY, "--prune"]);
  expect(stderr).toContain("deletes the secrets of files: KEY");
  expect(stderr).toContain("its files stay on ann, in data/files");
  expect(await releasesOf(node)).toEqual({ mailer: 2 });
  expect(await failure("rollback", "./shop")).toContain("web was removed");
});

test("variables and places that leave a cell.toml leave the service", async () => {
  const source = handler("number") + wordSource("one");
  writeService(node, "mailer", source, `${NEEDS_KEY}env = { MARK = "!" }\ncluster = { where = ["node=ann"] }\n`);
  await node.ok(DEPLOY);
  writeService(node, "mailer", source, NEEDS_KEY);
  await node.ok(DEPLOY);
  expect(await node.call<string>("mailer", "word")).toBe("one");
  expect(await node.ask("kept", "mailer")).toMatchObject({ where: [] });
  expect((await node.ok(DEPLOY)).stderr).toContain("shop is up to date");
});

test("a failure leaves the services of an interrupted first deploy", async () => {
  await node.ok(["call", "nucleus", "beginAppStep", "app=shop", "step:=0", 'services:=["early"]']);
  await node.ok(["deploy", writeService(node, "early", wordSource("one")), "--keep", "1"]);
  writeService(node, "late", `${callerSource("early")}throw new Error("no database");\n`);
  expect(await failure(...DEPLOY)).toContain("late failed, so the deploy was rolled back");
  expect(await node.call<string>("early", "word")).toBe("one");
});

test("a command in the wrong place says the right one", async () => {
  const inService = await node.cell(["rollback", "."], { cwd: join(node.folder, "shop/mailer") });
  expect(inService.stderr).toContain("or the application's folder: ..");
  expect(await failure("exec", "maile", "--", "true")).toContain("no service named maile is deployed. Did you mean");
  const withoutAgent = await node.cell(DEPLOY, { env: { CELL_HOME: join(node.folder, "other-home") } });
  expect(withoutAgent.stderr).toContain("add --remote USER@HOST");
});
