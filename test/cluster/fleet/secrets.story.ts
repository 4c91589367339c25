/** Packages and secrets of a service on real agents. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import type { SecretStatus } from "../../../lib/service/agent_api/mod.ts";
import { inSoak } from "../../../lib/base/testing/mod.ts";
import { ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { recipe, type } from "../../recipes/manual.ts";
import { chosenNodes, untilKept, untilNodeSpecsKnown, untilRunning } from "./hello_fixture.ts";

const SOURCE = `if (process.env.PASSWORD === undefined) throw new Error("no password");
export function greet(): string {
  return [process.env.PASSWORD, process.env.MODE, process.env.CELL_SEALED].join(" ").trim();
}
`;
const FIRST = "first-Hunter2-päss";
const SECOND = "second-Hunter2";
const MODE = "mode-of-Hunter2";
const SSD = { node: ['labels = { disk = "ssd" }'] };

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode, cid: ClusterNode, dan: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: SSD, cid: {} });
  [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  ann.write("hello.ts", SOURCE);
  await untilNodeSpecsKnown(cluster.nodes);
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

const secretsAt = (node: ClusterNode) => node.json<SecretStatus[]>(["secret", "ls", "hello", "--json"]);

test("a secret that is set before the first deploy is there at the first start, and three nodes hold the package", async () => {
  const unknown = await ann.cell(["secret", "set", "hello", "PASSWORD"], { stdin: FIRST });
  expect(unknown).toMatchObject({ exit: 3, stderr: expect.stringContaining("add --new") });
  await ann.ok(["secret", "set", "hello", "PASSWORD", "--new"], { stdin: `${FIRST}\n` });
  const deploy = ["deploy", "hello.ts", "--keep", "1", "--where", "disk=ssd", "--env", `MODE=${MODE}`, "--json"];
  const { package: sha256 } = await ann.json<{ package: string }>(deploy);
  for (const { home } of cluster.nodes) expect(existsSync(join(home, "packages", sha256))).toBe(true);
  expect(await bob.call<string>("hello", "greet")).toBe(`${FIRST} ${MODE}`);
});

test("a node that cannot read the settings changes one secret", async () => {
  await untilKept(cid, ({ release, isRollingOut }) => release === 1 && !isRollingOut, "the first release");
  const { stderr } = await cid.ok(["secret", "set", "hello", "PASSWORD"], { stdin: SECOND });
  expect(stderr).toContain("hello: PASSWORD is set; release 2, 1 instance up");
  expect(await bob.call<string>("hello", "greet")).toBe(`${SECOND} ${MODE}`);
  expect(await secretsAt(cid)).toMatchObject([{ name: "PASSWORD", setBy: "cid", readers: ["bob"], exposedTo: [] }]);
});

test("the removal of a secret that the service needs is undone, and a rollback keeps today's value", async () => {
  const removal = await cid.cell(["secret", "rm", "hello", "PASSWORD"]);
  expect(removal).toMatchObject({ exit: 1, stderr: expect.stringContaining("release 3 was undone on all nodes") });
  await cid.ok(["rollback", "hello", "--to", "1"]);
  expect(await bob.call<string>("hello", "greet")).toBe(`${SECOND} ${MODE}`);
});

test("move takes the package and the secrets to a node that has joined later", async () => {
  cluster.nodes.push(dan = new ClusterNode("dan", SSD));
  await dan.up();
  await dan.join(await ann.token());
  await untilNodeSpecsKnown(cluster.nodes);
  // Placement may prefer the new node by itself.
  const { release } = await untilKept(
    ann,
    ({ holders }) => holders.length === 1 && holders[0]!.state === "up",
    "one holder",
  );
  const move = await ann.cell(["move", "hello", "bob", "dan"]);
  expect(move.exit === 0 || chosenNodes(await untilKept(ann, () => true, "hello")).includes("dan"), move.stderr).toBe(
    true,
  );
  await untilRunning(dan, [`dan:${release}`]);
  expect(await dan.call<string>("hello", "greet")).toBe(`${SECOND} ${MODE}`);
});

inSoak("a node fetches a package and secrets again that it has lost", async () => {
  for (const folder of ["sealed", "packages"]) rmSync(join(dan.home, folder), { recursive: true });
  const agent = await dan.agentPid();
  for (const pid of dan.pids()) if (pid !== agent) process.kill(pid, "SIGKILL");
  await until(() => existsSync(join(dan.home, "sealed")), "the secrets to come back");
  const { release } = await untilKept(dan, ({ holders }) => holders.every(({ state }) => state === "up"), "dan up");
  await untilRunning(dan, [`dan:${release}`]);
  expect(await dan.call<string>("hello", "greet")).toBe(`${SECOND} ${MODE}`);
});

test("no file of any node, and no backup, has a value or its hash", async () => {
  await dan.ok(["backup", join(dan.folder, "node.backup")], { env: { CELL_BACKUP_KEY: "a key that is long enough" } });
  expect(readFileSync(join(dan.folder, "node.backup"), "latin1")).toContain("sealed/");
  const hashes = [FIRST, SECOND, MODE].map((value) => Bun.CryptoHasher.hash("sha256", value));
  const traces = [Buffer.from("Hunter2"), ...hashes, ...hashes.map((hash) => Buffer.from(hash.toHex()))];
  const files = cluster.nodes.flatMap(({ folder }) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => join(folder, name))
  ).filter((path) => !path.includes("/run/") && statSync(path, { throwIfNoEntry: false })?.isFile());
  expect(files.filter((path) => path.endsWith("/state.db"))).toHaveLength(4);
  const contentOf = (path: string) => Bun.file(path).bytes().then(Buffer.from, () => Buffer.alloc(0));
  for (const path of files) {
    const content = await contentOf(path);
    expect(traces.filter((trace) => content.includes(trace)), path).toEqual([]);
  }
});

test("secret ls marks what a removed node could read, until the value changes", async () => {
  const [remove, list] = recipe("cluster/secrets", "After removing a node") as [string, string];
  await type(ann, [remove], { " pi": " dan" });
  await until(async () => (await secretsAt(ann))[0]!.exposedTo.includes("dan"), "the mark");
  expect((await type(ann, [list])).stdout).toMatch(
    /^hello +PASSWORD .* bob +removed dan could read it: change it$/m,
  );
  await untilKept(
    ann,
    ({ holders }) => holders.length === 1 && holders[0]!.node === "bob" && holders[0]!.state === "up",
    "bob",
  );
  await ann.ok(["secret", "set", "hello", "PASSWORD"], { stdin: "third" });
  expect(await secretsAt(ann)).toMatchObject([{ readers: ["bob"], exposedTo: [] }]);
});

test.each([
  [["set", "hello", "PASSWORD", "Hunter2"], "", 2, "read from stdin"],
  [["set", "hello", "PASSWORD=Hunter2"], "", 2, "read from stdin"],
  [["set", "hello", "PASSWORD"], "\n", 2, "is empty"],
  [["set", "hello", "CELL_HOME"], "Hunter2", 1, "belong to cell itself"],
  [["set", "helo", "PASSWORD"], "Hunter2", 3, "hello"],
  [["rm", "hello", "PASWORD"], "", 3, "PASSWORD"],
])("cell secret %j is refused, and repeats no value", async (args, stdin, exit, message) => {
  const refused = await ann.cell(["secret", ...args], { stdin });
  expect(refused.stderr).toContain(message);
  expect(refused.exit).toBe(exit);
  expect(refused.stderr).not.toContain("Hunter2");
});
