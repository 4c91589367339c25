/** `cell rm SERVICE --delete-data` on three nodes. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

setDefaultTimeout(180_000);

const NOTES = `import { appendFileSync, existsSync, readFileSync } from "node:fs";
export function add(text: string): void { appendFileSync("notes", text); }
export function list(): string { return existsSync("notes") ? readFileSync("notes", "utf8") : ""; }`;
const story = test.skipIf(process.platform !== "linux");
let cluster: TestCluster, ann: ClusterNode, bob: ClusterNode, cat: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {}, cat: {} });
  [ann, bob, cat] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);
  ann.write("hello/hello.ts", NOTES);
  ann.write("hello/cell.toml", "[cell.data]\ncopies = 3\n");
});
afterAll(() => cluster?.[Symbol.asyncDispose]());

const deleteData = (service: string, ...args: string[]) => ann.cell(["rm", service, "--delete-data", ...args]);
const holders = (path: string): string[] =>
  cluster.nodes.filter(({ home }) => existsSync(join(home, path))).map(({ name }) => name);

async function expectRefusal(service: string, reason: string): Promise<void> {
  const { exit, stderr } = await deleteData(service, "--yes");
  expect(stderr).toContain(reason);
  expect(exit).toBe(1);
}

story("the data of a service that exists stays, even if it is stopped or an agent is asked directly", async () => {
  await ann.ok(["deploy", "./hello"]);
  await ann.call("hello", "add", "first");
  await until(() => holders("data/hello/notes").length === 3, "three copies");
  await expectRefusal("hello", "nothing was deleted: hello is deployed. Remove it first: cell rm hello");
  await ann.ok(["stop", "hello"]);
  await expectRefusal("hello", "hello is deployed");
  for (const node of cluster.nodes) await expect(node.ask("deleteRemovedData", "hello")).rejects.toThrow("is deployed");
  await expectRefusal("consensus", "belong to the cluster's store");
  expect(holders("data/hello/notes")).toHaveLength(3);
});

story("a removed service's data stays without a yes, and while another service's folder leads into it", async () => {
  await ann.ok(["rm", "hello", "--yes"]);
  const { exit, stderr } = await deleteData("hello");
  expect(stderr).toMatch(/for good: [\d.]+ \w+ on ann, [\d.]+ \w+ on bob and [\d.]+ \w+ on cat\.\n.*add --yes/);
  expect(exit).toBe(2);
  symlinkSync("hello", join(bob.home, "data/renamed"));
  await expectRefusal("hello", "data/renamed is a link into data/hello");
  rmSync(join(bob.home, "data/renamed"));
  expect(holders("data/hello/notes")).toHaveLength(3);
});

story("files behind a link are left to the user", async () => {
  mkdirSync(join(bob.folder, "usb"));
  symlinkSync(join(bob.folder, "usb"), join(bob.home, "data/photos"));
  const { exit, stderr } = await deleteData("photos", "--yes");
  expect(stderr).toMatch(/bob: .*data\/photos is a link.*\n.*bob may still have data of photos/);
  expect(exit).not.toBe(0);
  expect(holders("data/photos")).toEqual(["bob"]);
});

story("a node that is away is named, and the service that only it has keeps its files elsewhere", async () => {
  await ann.deploy("diary", NOTES, ["--keep", "1", "--where", "node=cat"]);
  await Bun.write(join(ann.home, "data/diary/notes"), "older");
  await cat.kill();
  await until(async () => (await ann.members()).some(({ state }) => state === "failed"), "cat to fail");
  await expectRefusal("diary", "diary is deployed");
  expect(holders("data/diary/notes")).toEqual(["ann"]);

  const { exit, stderr } = await deleteData("hello", "--yes");
  expect(stderr).toMatch(/cat cannot be reached\n.*\nhello: data deleted on ann and bob\n.*cat may still have data/);
  expect(exit).not.toBe(0);
  expect([holders("data/hello"), holders("copies/hello")]).toEqual([["cat"], ["cat"]]);
  expect(holders("packages/.shown/hello").filter((name) => name !== "cat")).toEqual([]);
});

story("the command is repeated when the node is back, and a later deploy starts empty", async () => {
  await cat.up();
  await until(async () => (await ann.members()).every(({ state }) => state === "alive"), "cat to return");
  expect(await deleteData("hello", "--yes")).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining("deleted on cat"),
  });
  expect([holders("data/hello"), holders("copies/hello")]).toEqual([[], []]);
  expect(await deleteData("hello")).toMatchObject({
    exit: 0,
    stderr: "no node has data of hello: nothing to delete\n",
  });
  expect((await ann.ok(["history"])).stdout).toContain("its data was deleted");
  await ann.ok(["deploy", "./hello"]);
  await ann.call("hello", "add", "second");
  expect(await ann.call<string>("hello", "list")).toBe("second");
});
