import { expect, test } from "bun:test";
import { cpSync } from "node:fs";
import { basename } from "node:path";
import { ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { TestGateway } from "../../gateway/test_gateway.ts";

test("a cluster is not healthy while a copy of a home runs beside it", async () => {
  await using cluster = await TestCluster.start(2);
  const [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
  await using copy = new ClusterNode(two.name);
  await two.ok(["down"]);
  cpSync(two.home, copy.home, { recursive: true, filter: (path) => basename(path) !== "run" });
  copy.configure();
  await two.up();
  await copy.up();
  const { stdout } = await until(async () => {
    const health = await one.cell(["health", "--all"]);
    return health.exit === 1 && health.stdout.includes("copied") ? health : undefined;
  }, "the copied key");
  expect(stdout).toMatch(/node node-2 was at \S+ and at \S+ at once: its key was copied/);

  const gateway = await TestGateway.start(one);
  await until(async () => {
    const reader = (await gateway.fetch("/_cell/live")).body!.getReader();
    const { value } = await reader.read();
    await reader.cancel();
    return new TextDecoder().decode(value).includes('"code":"key-copied"');
  }, "the dashboard to name the copied key");
});
