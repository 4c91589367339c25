/** Events while the releases of their handler change, on one node. */
import { afterAll, beforeAll, expect, test } from "bun:test";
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
