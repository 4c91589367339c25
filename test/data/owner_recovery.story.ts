import { expect, test } from "bun:test";
import type { KeptService, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { TestCluster, until } from "../harness/mod.ts";

const SOURCE = `export async function write(word: string): Promise<void> {
  await Bun.write("word", word);
}
export function read(): Promise<string> {
  return Bun.file("word").text();
}
`;

test.skipIf(process.platform !== "linux")("a rollback of [cell.data] after a power cut loses no write", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {}, cat: {} });
  const ann = cluster.nodes[0]!;
  await untilNodeSpecsKnown(cluster.nodes);
  ann.write("hello/hello.ts", SOURCE);
  await ann.ok(["deploy", "hello", "--keep", "1"]);
  ann.write("hello/cell.toml", "[cell.data]\ncopies = 3\n");
  await ann.ok(["deploy", "hello"]);
  const owner = await until(async () => {
    const { owner, copies } = await ann.json<OwnedDataStatus & { owner: string | null }>(["data", "hello", "--json"]);
    const isCopied = copies.filter(({ state }) => state === "in sync").length === 2;
    return cluster.nodes.find(({ name }) => isCopied && name === owner);
  }, "the copies");
  await ann.call("hello", "write", "answered");

  // Without a majority, no copy takes over before the rollback.
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  owner.write("home/data/hello/word", "");
  await owner.up();
  // Only the undo of a deploy takes [cell.data] back.
  const { releases } = await owner.ask<KeptService>("kept", "hello");
  await owner.ask("undoRelease", "hello", releases[0]!.package);
  await Promise.all(cluster.nodes.filter((node) => node !== owner).map((node) => node.up()));

  let log = "";
  await until(async () => {
    log = (await owner.ok(["logs", "nucleus"])).stdout;
    return log.includes("recovers the data");
  }, () => `the recovery:\n${log}`);
  await until(async () => (await ann.cell(["call", "hello", "read"])).exit === 0, "the service to return");
  expect(await ann.call<string>("hello", "read")).toBe("answered");
});
