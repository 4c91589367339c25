import { afterAll, beforeAll, expect, test } from "bun:test";
import { chmodSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { HttpSite, KeptService, PortRoute } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const LISTENER =
  `require("node:http").createServer((_, response) => response.end("hi")).listen(process.env.PORT, "127.0.0.1");`;

let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;

// Only ann's agent has the program `only-here` on its PATH.
const tools = TestCluster.ofHomes({ tools: {} });
const tool = tools.node("tools").write("bin/only-here", "#!/bin/sh\nexec sleep 1000\n");

beforeAll(async () => {
  chmodSync(tool, 0o755);
  cluster = await TestCluster.start({ ann: { env: { PATH: `${dirname(tool)}:${process.env["PATH"]}` } }, bob: {} });
  ann = cluster.node("ann");
  bob = cluster.node("bob");
});
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  await tools[Symbol.asyncDispose]();
});

function folder(node: ClusterNode, name: string, config: string, files: Record<string, string> = {}): string {
  for (const [file, text] of Object.entries(files)) node.write(`${name}/${file}`, text);
  return dirname(node.write(`${name}/cell.toml`, config));
}

const site = (node: ClusterNode, name: string, host: string): string =>
  folder(node, name, `[cell.http]\nhosts = ["${host}"]`, { "index.html": name });

async function expectRefusal(node: ClusterNode, args: string[], message: string): Promise<void> {
  expect(await node.cell(args)).toMatchObject({ exit: 1, stderr: expect.stringContaining(message) });
}

test("a host belongs to one service in the whole cluster", async () => {
  const ownerAtBob = async (host: string) =>
    (await bob.call<HttpSite[]>("nucleus", "sites")).find(({ hosts }) => hosts.includes(host))?.service;
  expect((await ann.ok(["deploy", site(ann, "shop", "a.example")])).stderr).toContain("cell deploy gateway");
  await until(async () => await ownerAtBob("a.example") === "shop", "bob knows the claim");
  await expectRefusal(bob, ["run", site(bob, "shop", "a.example")], "shop is deployed on ann");
  const rival = site(bob, "blog", "a.example");
  for (const how of [[], ["--keep", "1"]]) {
    await expectRefusal(bob, ["deploy", rival, ...how], "a.example belongs to shop");
  }

  const { stderr } = await ann.ok(["deploy", site(ann, "shop", "b.example"), "--observe", "0"]);
  expect(stderr).toContain('http.hosts: ["a.example"] -> ["b.example"]');
  await until(async () => await ownerAtBob("a.example") === undefined, "the host is free");
  await bob.ok(["deploy", rival, "--keep", "2"]);
  expect((await bob.ok(["deploy", rival, "-e", "A=1"])).stderr).toContain("blog got no request during its trial");
  await expectRefusal(ann, ["rollback", "shop"], "a.example belongs to blog");
  await bob.ok(["rm", "blog"]);
  await until(async () => await ownerAtBob("a.example") === undefined, "the host is free again");
});

test("an installed service has only the hosts that its operator gives it", async () => {
  const config = '[cell.http]\nstatic = "dist"\nhosts = ["author.example"]';
  const files = {
    "package.json": '{ "main": "src/a.ts" }',
    "src/a.ts": "export const f = () => 1;",
    "dist/index.html": "",
  };
  await ann.ok(["registry", "publish", folder(ann, "wiki", config, files), "--no-mirror"]);
  const hostsAfter = async (...options: string[]) => {
    await ann.ok(["registry", "install", "wiki", ...options]);
    return (await ann.call<HttpSite[]>("nucleus", "sites")).find(({ service }) => service === "wiki")?.hosts;
  };
  expect(await hostsAfter()).toEqual([]);
  expect(await hostsAfter("--host", "Mine.example")).toEqual(["mine.example"]);
  expect(await hostsAfter("--env", "A=1")).toEqual(["mine.example"]);
  await expectRefusal(ann, ["registry", "install", "wiki", "--host", "b.example"], "b.example belongs to shop");
  expect((await ann.cell(["registry", "install", "wiki", "--host", "a b"])).stderr).toContain("--host: expected");
  expect(await hostsAfter("--no-host")).toEqual([]);

  expect((await ann.ok(["registry", "install", "wiki", "--host", "mine.example"])).stderr).toContain(
    "No public gateway serves mine.example",
  );
  await ann.ok(["registry", "publish", folder(ann, "wiki", `${config}\npath = "/login"`), "--no-mirror"]);
  expect((await ann.ok(["registry", "install", "wiki"])).stderr).toContain("wiki loses its hosts");
  expect(await hostsAfter()).toEqual([]);
});

test("an installed service has only the ports that its operator opens", async () => {
  const config = '[cell.ports]\n1883 = "{port}"\n8883 = "{port}"';
  const files = { "index.ts": "export const f = () => 1;" };
  await ann.ok(["registry", "publish", folder(ann, "broker", config, files), "--no-mirror"]);
  const portsAfter = async (...options: string[]): Promise<number[]> => {
    await ann.ok(["registry", "install", "broker", ...options]);
    return (await ann.call<PortRoute[]>("nucleus", "publicPorts")).map(({ port }) => port);
  };
  expect(await portsAfter()).toEqual([]);
  expect(await portsAfter("--port", "8883")).toEqual([8883]);
  expect(await portsAfter("--env", "A=1")).toEqual([8883]);
  expect((await ann.cell(["registry", "install", "broker", "--port", "22"])).stderr).toContain("has 1883, 8883");
  expect(await portsAfter("--no-port")).toEqual([]);
});

test("a database is built, writes into its data folder, and gets no second instance", async () => {
  const config = '[cell]\nbuild = ["cp", "source.txt", "db.js"]\ncommand = ["node", "db.js"]\n';
  const writes =
    `for (const name of ["app.db", "uploads/x"]) require("node:fs").appendFileSync(__dirname + "/" + name, "+");`;
  const files = { "source.txt": writes + LISTENER, "app.db": "seed", "uploads/.gitkeep": "" };
  const db = folder(ann, "db", `${config}[cell.tcp]`, files);
  await ann.ok(["deploy", db]);
  expect(["app.db", "uploads/x"].map((name) => readFileSync(join(ann.home, "data/db", name), "utf8"))).toEqual([
    "seed+",
    "+",
  ]);
  for (const options of [["--keep", "2"], ["--keep", "every-node"], ["--spread", "node", "-i", "2"]]) {
    await expectRefusal(ann, ["deploy", db, ...options], "each node has its own data folder");
  }
  const client = folder(bob, "client", '[cell]\ncommand = ["sleep", "1000"]\nuses = ["db", "dbb", "shop"]');
  const { stderr } = await bob.ok(["deploy", client, "--dry-run"]);
  expect(stderr.match(/\[cell\] uses: .*/g)).toEqual([
    expect.stringMatching(/dbb does not answer.* db\b/),
    expect.stringContaining("shop takes no TCP connections"),
  ]);
  for (const args of [["scale", "db", "2"], ["deploy", db, "-i", "2"]]) {
    await expectRefusal(ann, args, "two would share the data folder");
  }
  await expectRefusal(ann, ["deploy", db, "--canary", "5%", "-e", "A=1"], "never runs beside the release before");
  await expectRefusal(ann, ["deploy", db, "--parallel"], "has the same species");
  await expectRefusal(ann, ["deploy", folder(ann, "db", config)], "[cell.tcp]: the table is gone");

  rmSync(join(db, "uploads/.gitkeep"));
  await expectRefusal(ann, ["deploy", folder(ann, "db", `${config}[cell.tcp]`, { "uploads/y": "" })], "read-only");
});

test("a kept program finds its data in each release, whatever is on the desk", async () => {
  const config = '[cell]\ncommand = ["node", "a.js"]\n[cell.tcp]';
  const writes =
    `for (const name of ["a.json", "up/x"]) require("node:fs").appendFileSync(__dirname + "/" + name, "+");`;
  const files = { "a.js": writes + LISTENER, ".gitignore": "a.json", "a.json": "desk", "up/.gitkeep": "" };
  const todo = folder(ann, "todo", config, files);
  await ann.ok(["deploy", todo, "--keep", "1", "--where", "node=bob"]);
  await expectRefusal(ann, ["run", todo], "Run it with --name todo-dev");
  rmSync(join(todo, "a.json"));
  await ann.ok(["deploy", folder(ann, "todo", config, { "up/test.png": "" }), "--observe", "0"]);
  expect(["a.json", "up/x"].map((name) => readFileSync(join(bob.home, "data/todo", name), "utf8"))).toEqual([
    "++",
    "++",
  ]);
  rmSync(join(todo, "up/.gitkeep"));
  await expectRefusal(ann, ["deploy", todo], "read-only");
});

test("a node that lacks the machine's program gets no replica, and says why", async () => {
  const job = folder(bob, "job", '[cell]\ncommand = ["only-here"]');
  await expectRefusal(bob, ["deploy", job], "this node lacks the program only-here");
  const { stderr } = await bob.ok([
    "deploy",
    job,
    "--keep",
    "2",
    "--where",
    `arch=${process.arch}`,
  ]);
  expect(stderr).toContain("bob gets no replica: it lacks the program only-here");
  expect(await bob.call<KeptService>("nucleus", "kept", "job")).toMatchObject({
    holders: [{ node: "ann", up: 2 }],
    unfit: [{ node: "bob", reason: "lacks the program only-here" }],
  });
});

test("a service keeps finding its program on its own PATH", async () => {
  const path = `PATH=${dirname(tool)}:/usr/bin:/bin`;
  for (
    const [name, ...how] of [["kept", "--keep", "1", "--where", "node=bob"], ["spread", "--spread", "node", "-i", "2"]]
  ) {
    const job = folder(bob, name!, '[cell]\ncommand = ["only-here"]');
    await bob.ok(["deploy", job, "--env", path, ...how]);
    expect((await bob.ok(["deploy", job, ...how])).stderr).not.toContain("lacks the program");
  }
});

test("a rollback is refused if the node with the data cannot run that release", async () => {
  const notes = (command: string) => folder(ann, "notes", `[cell]\ncommand = ${command}`);
  await ann.ok(["deploy", notes('["only-here"]'), "--keep", "1"]);
  await ann.ok(["deploy", notes('["sleep", "1000"]'), "--observe", "0", "--where", "node!=ann"]);
  writeFileSync(join(bob.home, "data/notes/rows"), "1");
  await until(async () => (await ann.call<KeptService>("nucleus", "kept", "notes")).holders[0]?.hasData, "ann knows");
  await expectRefusal(ann, ["rollback", "notes"], "bob lacks the program only-here");
});

test("a write that a read-only folder has refused gets advice", async () => {
  const config = '[cell]\ncommand = ["sh", "-c", "echo Read-only file system; exit 1"]';
  await expectRefusal(ann, ["deploy", folder(ann, "writer", config)], "Write new files by a relative path");
});

test("a binary for another processor is refused at once", async () => {
  const header = `\x7fELF${"\0".repeat(14)}\x28${"\0".repeat(300)}`;
  const board = folder(ann, "board", '[cell]\ncommand = ["./server"]', { server: header });
  await expectRefusal(ann, ["deploy", board], "the program is for linux-arm");
  await expectRefusal(ann, ["deploy", board, "--keep", "1"], "and the program is for linux-arm");
});
