/** A service with one replica and files of its own, on two real agents. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Status } from "../../../lib/gateway/role_api.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { chosenNodes, helloSource, untilKept, untilNodeSpecsKnown } from "./hello_fixture.ts";

/** Writes no file before its first note. */
const NOTES = `import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
export function add(text: string): void {
  mkdirSync("db", { recursive: true });
  appendFileSync("db/notes", text);
}
export function list(): string { return existsSync("db/notes") ? readFileSync("db/notes", "utf8") : ""; }
`;
const DEPLOY = ["deploy", "hello.ts", "--observe", "100ms"];

let cluster: TestCluster;
/** The node that placement chooses by itself, and the other one. */
let home: ClusterNode, other: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  for (const node of cluster.nodes) node.write("hello.ts", NOTES);
  await untilNodeSpecsKnown(cluster.nodes);
  await cluster.nodes[0]!.ok([...DEPLOY, "--keep", "1"]);
  const [name] = chosenNodes(await untilKept(cluster.nodes[0]!, ({ up }) => up === 1, "the replica"));
  home = cluster.node(name!);
  other = cluster.nodes.find((node) => node !== home)!;
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

const notes = (): Promise<string> => other.call<string>("hello", "list");

async function comeBack(node: ClusterNode): Promise<void> {
  await node.up();
  await cluster.untilAgreed();
}

test("after a power cut of the node with its files the service waits, and callers and health say for what", async () => {
  await home.call("hello", "add", "first");
  // The agent reports the file after the call was answered. The simulation checks how soon (`data_placement.test.ts`).
  await untilKept(other, ({ holders }) => holders[0]?.hasData === true, "the first file");
  await home.kill();
  await untilKept(other, ({ holders }) => holders[0]?.state === "missing", "that it waits");
  const wait = `it waits for ${home.name}, which is away and has its files. ` +
    `To start it without them: cell move hello ${home.name} ${other.name} --leave-data`;
  for (const command of ["call hello list", "describe hello", "ps hello", "logs hello", "discover hello"]) {
    expect(await other.cell(command.split(" ")), command)
      .toMatchObject({ exit: 3, stderr: expect.stringContaining(`UNAVAILABLE: hello does not run: ${wait}`) });
  }
  expect((await other.cell(["scale", "hello", "2"])).stderr).toContain(`more than one replica of hello: ${wait}`);
  expect(await other.cell(["health"])).toMatchObject({ exit: 0, stderr: expect.stringContaining(wait) });
  expect(await other.cell(["health", "--all"])).toMatchObject({ exit: 1, stdout: expect.stringContaining(wait) });
  // The service's only node is down, so only the cluster's records say that it is stopped.
  await other.ask("stop", "hello");
  for (const command of ["call hello list", "describe hello"]) {
    expect((await other.cell(command.split(" "))).stderr, command).toContain("hello is stopped: cell restart hello");
  }
  expect((await other.ok(["discover", "hello"])).stderr).toContain("hello sleeps or is stopped");
  await other.ask("restart", "hello");
  await comeBack(home);
  await untilKept(other, ({ up }) => up === 1, "the replica");
  expect(await notes()).toBe("first");
  expect((await other.ok(["status", "--all"])).stdout).toContain(`would not survive the loss of ${home.name}`);
});

test("a node that restarts meanwhile still knows what is away, placed or not, and the advised move works", async () => {
  await home.deploy("plain", helloSource("plain"));
  await home.ok(["down"]);
  await other.ok(["down"]);
  await other.up();
  const away = `UNAVAILABLE: plain does not run: it waits for ${home.name}, which is away`;
  for (const command of ["call plain greet", "call nucleus lookup plain", "ps plain --all"]) {
    expect((await other.cell(command.split(" "))).stderr, command).toContain(away);
  }
  expect(await other.cell(["restart", "plain"]))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining(`${home.name}: it does not answer`) });
  expect((await other.cell(["call", "nobody", "greet"])).stderr).toContain("no service named nobody");
  await other.ok(["deploy", "gateway", "--no-tokens", "--http", "0"]);
  const { http } = await other.call<Status>("gateway", "status");
  const post = async (path: string) => (await fetch(`http://${http}/${path}`, { method: "POST" })).status;
  expect(await Promise.all(["hello/list", "plain/greet", "nobody/greet"].map(post))).toEqual([503, 503, 404]);

  await other.ok(["move", "hello", home.name, other.name, "--leave-data"]);
  await other.call("hello", "add", "second");
  await comeBack(home);
  await untilKept(other, ({ notes }) => notes.join().includes("are not in use"), "the files that were left");
  expect(await notes()).toBe("second");
  await until(async () => (await other.cell(["health", "--all"])).exit === 0, "a healthy cluster");
});

test("a deploy after cell rm goes to the files, and one to another node is refused", async () => {
  expect((await home.ok(["rm", "hello"])).stderr).toContain(`its files stay on ${other.name}, in data/hello`);
  rmSync(join(home.home, "data", "hello"), { recursive: true });
  expect(await home.cell(DEPLOY))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining(`it has files in data/hello on ${other.name}`) });
  await home.ok([...DEPLOY, "--keep", "1"]);
  expect(await notes()).toBe("second");
});

test("cell rm of a service without placement says that its files stay", async () => {
  await home.deploy("diary", NOTES);
  await home.call("diary", "add", "first");
  expect(await other.ok(["rm", "diary", "--on", home.name]))
    .toMatchObject({
      stdout: "",
      stderr: `diary: removed\nits files stay on ${home.name}, in data/diary\n`,
    });
  await home.deploy("diary", NOTES);
  expect((await home.ok(["rm", "diary"])).stderr).toBe(
    `diary: removed\nits files stay on ${home.name}, in data/diary\n`,
  );
});

test("cell scale refuses a second set of files, and warns of the files that it leaves behind", async () => {
  const stderr = expect.stringContaining(`data/hello on ${other.name}, such as "db/notes"`);
  expect(await home.cell(["scale", "hello", "2"])).toMatchObject({ exit: 1, stderr });
  expect((await other.ok(["status"])).stdout).toContain("hello would not survive the loss of this node");
  await home.ok([...DEPLOY, "--keep", "2", "--leave-data"]);
  await home.call("hello", "add", "third");
  expect((await home.ok(["scale", "hello", "1"])).stderr).toContain(`hello leaves its files behind on ${home.name}`);
  expect(await notes()).toBe("second");
  await other.ok(["health", "--all"]);
});

test("a deploy that declares the only file disposable may add a node", async () => {
  await home.deploy("thumbs", NOTES, ["--keep", "1", "--observe", "100ms"]);
  await home.call("thumbs", "add", "cached");
  home.write("cached/thumbs.ts", NOTES);
  const deploy = ["deploy", "cached/thumbs.ts", "--keep", "2", "--observe", "100ms"];
  expect(await home.cell(deploy)).toMatchObject({ exit: 1, stderr: expect.stringContaining("[cell] disposable") });
  home.write("cached/cell.toml", '[cell]\ndisposable = ["db/"]\n');
  await home.ok(deploy);
  await until(async () => !(await home.ok(["status", "--all"])).stdout.match(/^thumbs.*survive/m), "no data");
  await home.ok(["rm", "thumbs"]);
});

test("a deploy that has missed a changed and a removed secret brings neither back", async () => {
  const source = (word: string) =>
    `export function greet(): string { return "${word} " + process.env.A + process.env.B; }`;
  for (const name of ["A", "B"]) await home.ask("setSecrets", "vault", [{ name, value: "leaked" }]);
  await home.deploy("vault", source("one"), ["--keep", "every-node", "--replace-after", "1s", "--observe", "100ms"]);
  await other.ok(["down"]);
  await home.cell(["secret", "set", "vault", "A"], { stdin: "new" });
  await home.ok(["secret", "rm", "vault", "B"]);
  await home.ok(["down"]);
  await other.up();
  await other.deploy("vault", source("two"), ["--observe", "100ms"]);
  expect(await other.call<string>("vault", "greet")).toBe("two leakedleaked");
  await comeBack(home);
  await until(async () => {
    const [first, second] = await Promise.all([home, other].map((node) => node.call<string>("vault", "greet")));
    return first === "two newundefined" && second === first;
  }, "the new code with the new secrets");
});

test("the removal of the node with the files ends the wait, and says so", async () => {
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  if (other !== bob) await ann.ok(["move", "hello", "ann", "bob", "--leave-data"]);
  await untilKept(ann, ({ waitsFor }) => waitsFor === "bob", "the files on bob");
  await bob.kill();
  expect((await ann.ok(["members", "remove", "bob"])).stderr).toContain("hello has its files on bob");
  await untilKept(ann, (kept) => kept.up === 1 && chosenNodes(kept).join() === "ann", "the replica on ann");
});
