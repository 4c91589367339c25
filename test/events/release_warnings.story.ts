/** Events while the releases of their handler change, on one node. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { ClusterNode, until } from "../harness/mod.ts";

const node = new ClusterNode("one");
beforeAll(() => node.up());
afterAll(() => node[Symbol.asyncDispose]());

test("during a canary, an event is kept if either release wants its key", async () => {
  const source = (only: string): string =>
    `import { method } from "cell";
    export const take = method({ on: "keyed", shardBy: "k", only: ${only} }, (e: { k: string }) => {});`;
  const handlersOf = async (key: string): Promise<string[]> =>
    (await node.json<{ handlers: string[] }>(["publish", "keyed", `k=${key}`, "--json"])).handlers;
  await node.deploy("keyed", source('["a", "b"]'));
  const next = node.write("keyed.ts", source('["a", "c"]'));
  await node.ok(["swap", "keyed", next, "--canary", "10%", "--observe", "10m", "-d"]);
  expect([await handlersOf("b"), await handlersOf("c")]).toEqual([["keyed.take"], ["keyed.take"]]);
  expect(await handlersOf("d")).toEqual([]);
});

test("a release that renames a handler is warned of its events, and their retry is refused", async () => {
  const source = (name: string): string =>
    `import { CellError, method } from "cell";
    export const ${name} = method({ on: "renamed", retries: 100 }, (e: { code: string }) => {
      throw new CellError(e.code === "bad" ? "INVALID_ARGUMENT" : "UNAVAILABLE", "no");
    });`;
  await node.deploy("renamer", source("before"));
  const { id } = await node.json<{ id: string }>(["publish", "renamed", "code=bad", "--json"]);
  await until(async () => (await node.ok(["events", "dead"])).stdout.includes(id), "a dead letter");
  await node.ok(["stop", "renamer"]);
  await node.ok(["publish", "renamed", "code=later"]);
  const { stderr } = await node.ok(["deploy", node.write("renamer.ts", source("after")), "--force"]);
  expect(stderr).toContain("this release has no handler renamer.before of renamed, which has 1 waiting");

  await node.ok(["rm", "renamer"]);
  await until(
    async () => (await node.ok(["publish", "renamed", "code=bad"])).stdout.includes("0 handlers"),
    "no handler",
  );
  const refused = await node.cell(["events", "retry", id]);
  expect([refused.exit, refused.stderr]).toEqual([1, expect.stringContaining("renamer.before was removed")]);
});

test("a release that changes the keys of waiting events, or has no events any more, is warned of them", async () => {
  const source = (shardBy: string): string =>
    `import { method } from "cell";
    export const take = method({ on: "moved", shardBy: "${shardBy}", retries: 100 }, (e: { a: string; b: string }) => {
      throw new Error("later");
    });`;
  const deploy = async (text: string): Promise<string> => (await node.deploy("mover", text, ["--observe", "0"])).stderr;
  await deploy(source("b"));
  expect(await deploy(source("a"))).not.toContain("warn");
  await node.ok(["publish", "moved", "a=1", "b=2"]);
  await node.ok(["publish", "moved", "a=1", "b=2"]);
  expect(await deploy(source("b"))).toContain("this release changes the keys of mover.take");
  expect(await deploy("export function take(e: { a: string; b: string }) {}")).toContain("has no handler mover.take");
  await node.ok(["rm", "mover"]);
});

test("a rollback warns of the event types that it breaks, and of the handlers that it takes from waiting events", async () => {
  const first = `import { method } from "cell";
    export const take = method({ on: "undone" }, (e: { n: number }) => {});`;
  const second = `${first.replace("number", "number | string")}
    export const added = method({ on: "added", shardBy: "k", retries: 100 }, (e: { k: string }) => {
      throw new Error("later");
    });`;
  await node.deploy("undone", first, ["--keep", "1"]);
  await node.deploy("undone", second, ["--observe", "0"]);
  await node.deploy(
    "sender",
    `import { event } from "cell";
    export const undone = event<{ n: string }>("undone");
    export function ping() {}`,
  );
  await node.ok(["publish", "added", "k=a"]);
  await node.ok(["publish", "added", "k=a"]);
  expect((await node.json<{ warnings: string[] }>(["rollback", "undone", "--json"])).warnings).toEqual([
    expect.stringContaining("the handler undone.take cannot take undone as sender publishes it"),
    expect.stringContaining("this release has no handler undone.added of added"),
  ]);
  expect((await node.ok(["rollback", "undone"])).stderr).not.toContain("warn");
});

test("a backup brings waiting events and dead letters to another machine", async () => {
  await node.deploy(
    "saved",
    `import { CellError, method } from "cell";
    const seen: number[] = [];
    export const all = () => seen;
    export const take = method({ on: "saved", shardBy: "k" }, (e: { k: string; n: number }) => {
      if (e.n === 0) throw new CellError("INVALID_ARGUMENT", "no");
      seen.push(e.n);
    });`,
  );
  const { id } = await node.json<{ id: string }>(["publish", "saved", "k=a", "n:=0", "--json"]);
  await until(async () => (await node.ok(["events", "dead"])).stdout.includes(id), "a dead letter");
  await node.ok(["stop", "saved"]);
  for (const n of [1, 2]) await node.ok(["publish", "saved", "k=a", `n:=${n}`]);
  await node.ok(["backup", "events.backup"]);

  await using other = new ClusterNode("other");
  await other.ok(["restore", join(node.folder, "events.backup")]);
  await other.up();
  expect((await other.ok(["events", "dead"])).stdout).toContain(id);
  await other.ok(["publish", "saved", "k=a", "n:=3"]);
  await other.ok(["scale", "saved", "1"]);
  await until(async () => (await other.call<number[]>("saved", "all")).length === 3, "the three events");
  expect(await other.call<number[]>("saved", "all")).toEqual([1, 2, 3]);
});

test("rm warns of the events that wait for the service", async () => {
  await node.deploy("gone", `import { method } from "cell"; export const take = method({ on: "left" }, () => {});`);
  await node.ok(["stop", "gone"]);
  await node.ok(["publish", "left"]);
  expect((await node.ok(["rm", "gone"])).stderr).toContain("gone.take of left has 1 waiting");
});
