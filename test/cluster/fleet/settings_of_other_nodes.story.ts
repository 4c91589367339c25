/** Secrets, rollbacks and take-overs of services that were deployed by hand on another node. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { DeployChange } from "../../../lib/service/agent_api/mod.ts";
import { ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "./hello_fixture.ts";

const SOURCE = `export const seen = (): string => [process.env.MODE, process.env.A, process.env.B].join();\n`;

let cluster: TestCluster;
let ann: ClusterNode, bob: ClusterNode, cid: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  ann.write("app.ts", SOURCE);
  await untilNodeSpecsKnown(cluster.nodes);
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

const deploy = (name: string, ...args: string[]) => ["deploy", "app.ts", "--name", name, "--observe", "0", ...args];

test("secrets survive a join, and change and roll back with --on", async () => {
  cluster.nodes.push(cid = new ClusterNode("cid"));
  await cid.up();
  await cid.ok(["secret", "set", "shop", "A", "--new"], { stdin: "a" });
  await cid.deploy("shop", SOURCE, ["--env", "MODE=one"]);
  await cid.join(await ann.token());
  await untilNodeSpecsKnown(cluster.nodes);
  await ann.ok(deploy("shop", "--on", "cid", "--env", "MODE=two"));
  for (const args of [["secret", "set", "shop", "B"], ["secret", "ls", "shop"], ["rollback", "shop"]]) {
    expect(await ann.cell(args, { stdin: "b" })).toMatchObject({
      exit: 3,
      stderr: expect.stringContaining("--on cid"),
    });
  }
  await ann.ok(["secret", "set", "shop", "B", "--on", "cid"], { stdin: "b" });
  await ann.ok(["rollback", "shop", "--on", "cid"]);
  expect(await cid.call<string>("shop", "seen")).toBe("one,a,b");
  const listed = { readers: ["cid"], exposedTo: [] };
  expect(await ann.json<object>(["secret", "ls", "--on", "cid", "--json"])).toMatchObject([listed, listed]);
});

test("a take-over from a node that lacks the name takes variables and secrets along", async () => {
  const preview = deploy("shop", "--keep", "3", "--env", "OTHER=1", "--unset-env", "MODE", "--dry-run", "--json");
  const { changes } = await ann.json<{ changes: DeployChange[] }>(preview);
  expect(changes).toContainEqual({ key: "env.MODE", before: "(hidden)", after: null });
  await ann.ok(deploy("shop", "--keep", "3"));
  for (const node of cluster.nodes) expect(await node.call<string>("shop", "seen")).toBe("one,a,b");
});

test("several secrets of a kept service change in one release, also if one of them keeps its value", async () => {
  const set = await ann.ok(["secret", "set", "shop", "--env-file", "-", "--json"], { stdin: "A=a\nB=new\nC=c\n" });
  expect(JSON.parse(set.stdout)).toMatchObject({ release: 2, up: 3 });
  expect(await bob.call<string>("shop", "seen")).toBe("one,a,new");
});

test("a take-over is refused while the variables differ or their node is off, unless the command gives some", async () => {
  await ann.ok(deploy("mail", "--on", "bob", "--env", "MODE=bob"));
  await ann.ok(deploy("mail", "--on", "cid", "--env", "MODE=cid"));
  const refusal = (text: string) => ({ exit: 1, stderr: expect.stringContaining(text) });
  expect(await ann.cell(deploy("mail", "--keep", "1"))).toMatchObject(refusal("different variables on bob, cid"));
  await cid.ok(["down"]);
  await cluster.untilSeen(ann, "cid", "left");
  expect(await ann.cell(deploy("mail", "--keep", "1"))).toMatchObject(refusal("cid: it is off"));
  expect(await bob.call<string>("mail", "seen")).toBe("bob,,");
  const { stderr } = await ann.ok(deploy("mail", "--keep", "2", "--env", "MODE=given"));
  expect(stderr).toContain("are not taken over");
  expect(await bob.call<string>("mail", "seen")).toBe("given,,");
});

test("on a node that has left, --unset-env removes a sealed variable and names it, and the secrets stay", async () => {
  await bob.ok(["leave"]);
  await until(async () => await bob.ask("kept", "shop") === null, "bob to keep nothing");
  await bob.ok(["secret", "rm", "shop", "C"]);
  const { stderr } = await bob.deploy("shop", SOURCE, ["--env", "OTHER=1", "--unset-env", "MODE", "--observe", "0"]);
  expect(stderr).toContain("removes MODE");
  expect(await bob.call<string>("shop", "seen")).toBe(",a,new");
  await bob.ok(["secret", "rm", "shop", "A"]);
  await bob.ok(["rollback", "shop"]);
  expect(await bob.call<string>("shop", "seen")).toBe("one,,new");
});
