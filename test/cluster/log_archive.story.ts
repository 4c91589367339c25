import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { untilNodeSpecsKnown } from "./fleet/hello_fixture.ts";

const TALKER = `
export function say(text: string): void { console.log(text); }
export function chatter(lines: number): void {
  for (let line = 0; line < lines; line++) console.log("line " + line + " " + "y".repeat(1000));
}`;
/** These lines are five times what the two files of a log hold when nothing waits. */
const BURST_LINES = 40_000;

let cluster: TestCluster, ann: ClusterNode, bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);
  ann.write("shop/cell.toml", '[app]\nname = "shop"\n');
  ann.write("shop/orders/cell.toml", "[cell]\n");
  ann.write("shop/orders/orders.ts", TALKER);
  await ann.ok(["deploy", "shop"]);
  await ann.deploy("other", TALKER);
}, 120_000);
afterAll(() => cluster[Symbol.asyncDispose]());

const say = (service: string, text: string) => ann.ok(["call", service, "say", text]);

/** The texts that `cell logs` prints on a node. */
async function texts(node: ClusterNode, ...args: string[]): Promise<string[]> {
  const { stdout } = await node.ok(["logs", ...args, "--json"]);
  return stdout.split("\n").slice(0, -1).map((line) => JSON.parse(line).text);
}

test("a burst of 40 MB loses no line, and is stored compressed", async () => {
  await say("orders", "order 17 failed");
  await say("other", "order 17 is another application's");
  await ann.ok(["call", "orders", "chatter", String(BURST_LINES)]);
  const logs = join(ann.home, "logs");
  const isArchived = (): boolean =>
    statSync(join(logs, "orders@1.log")).size <= 4 * 2 ** 20 && statSync(join(logs, "orders@1.log.1")).mtimeMs === 0;
  await until(isArchived, "the archive");
  const folder = join(logs, "archive/orders@1");
  expect(readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)).toBeLessThan(2 ** 20);
  for (const node of [ann, bob]) {
    const numbers = (await texts(node, "orders", "--since", "1h")).flatMap((text) =>
      /^line (\d+)/.exec(text)?.[1] ?? []
    );
    expect(numbers.join()).toBe(Array.from({ length: BURST_LINES }, (_, index) => index).join());
  }
}, 120_000);

test("a search of an application finds the line, and says where the kept log begins", async () => {
  const weekday = new Date(Date.now() - 2 * 86_400_000).toLocaleDateString("en", { weekday: "long" });
  const { stdout, stderr } = await ann.ok(["logs", "./shop", "--since", weekday, "--grep", "order 17"]);
  expect(stdout).toMatch(/^\S+ orders@1 order 17 failed\n$/);
  expect(stderr).toMatch(/^note: the kept log begins at \d{4}-/);
  expect(await texts(bob, "--all", "--grep", "order 17")).toHaveLength(2);
  expect(await texts(bob, "ann/orders", "--grep", "line 1", "-n", "1")).toEqual([
    expect.stringMatching(/^line 19999 /),
  ]);
  expect(await texts(bob, "orders", "--grep", "order 18")).toEqual([]);
});

test("a wrong search is a usage error", async () => {
  for (const wrong of ["--grep=", `--grep=${"x".repeat(1001)}`, "--slower=soon", "--slower=1s --instance=1"]) {
    expect((await ann.cell(["logs", "orders", ...wrong.split(" ")])).exit, wrong).toBe(2);
  }
});

test("a follower gets the old matches and the new ones, each once", async () => {
  const followers = [ann, bob].map((node) => node.start(["logs", "orders", "--grep", "order 17", "-f"]));
  const seen = (text: string) => Promise.all(followers.map((one) => one.until(() => one.stdout.includes(text), text)));
  await seen("order 17 failed");
  for (const text of ["order 18 paid", "order 17 retried"]) await say("orders", text);
  await seen("order 17 retried");
  for (const follower of followers) {
    expect(follower.stdout.match(/order 1\d \w+/g)).toEqual(["order 17 failed", "order 17 retried"]);
    follower.signal("SIGINT");
    await follower.exited();
  }
});

test("the lines outlast a deploy, a move and a restart of the agent, and go with the service", async () => {
  ann.write("shop/orders/orders.ts", `${TALKER}\nconsole.log("release 2");`);
  await ann.ok(["deploy", "shop"]);
  await ann.ok(["move", "orders", "ann", "bob"]);
  await say("orders", "order 17 shipped");
  await ann.killAgent();
  await ann.up();
  const all = ["order 17 failed", "order 17 retried", "order 17 shipped"];
  bob.write("shop/cell.toml", '[app]\nname = "shop"\n');
  await until(async () => (await bob.cell(["logs", "ann/orders"])).exit === 0, "the agent to be back");
  for (const node of [ann, bob]) {
    for (const name of ["orders", "./shop"]) expect(await texts(node, name, "--grep", "order 17")).toEqual(all);
  }
  await ann.ok(["rm", "orders"]);
  await until(() => [ann, bob].every(({ home }) => !existsSync(join(home, "logs/orders@1.log"))), "the logs to go");
  await until(() => !existsSync(join(ann.home, "logs/archive/orders@1")), "the archive to go");
}, 240_000);
