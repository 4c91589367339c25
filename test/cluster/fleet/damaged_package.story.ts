/** A failover starts the stored package without verifying it first, so it has to cope with a damaged one. */
import { expect, test } from "bun:test";
import { appendFileSync, chmodSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { KeptService } from "../../../lib/service/agent_api/mod.ts";
import { TestCluster, until } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "./hello_fixture.ts";

test.concurrent.each(["service.js", "schema.json"])("a node takes over although its %s is damaged", async (file) => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  const ann = cluster.node("ann");
  await untilNodeSpecsKnown(cluster.nodes);
  await ann.ok(["deploy", "consensus", "--instances", "3"]);
  ann.write("hello/index.ts", "export const greet = (): number => 1;");
  // Ann only keeps an intact package.
  ann.write("hello/cell.toml", '[cell.data]\ncopies = 2\n[cell.cluster]\nwhere = ["node!=ann"]\n');
  await ann.ok(["deploy", "hello"]);
  const kept = (): Promise<KeptService> => ann.ask<KeptService>("kept", "hello");
  const runningOn = async (): Promise<string[]> => (await kept()).holders.flatMap(({ node, up }) => up ? [node] : []);
  await until(async () => (await kept()).copies?.filter(({ isCurrent }) => isCurrent).length === 2, "two copies");
  const [owner, follower] = (await runningOn()).includes("bob") ? ["bob", "cid"] : ["cid", "bob"];

  const path = join(cluster.node(follower).home, "packages", (await kept()).releases[0]!.package, file);
  const intact = readFileSync(path, "utf8");
  chmodSync(path, 0o600);
  appendFileSync(path, "damage");
  await cluster.node(owner).kill();
  await until(async () => (await runningOn()).includes(follower), `hello to run on ${follower}`);
  expect(readFileSync(path, "utf8")).toBe(intact);
});
