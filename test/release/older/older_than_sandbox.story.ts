/** 5e40779 had no sandbox, so its services may write into the home. */
import { expect, setDefaultTimeout, test } from "bun:test";
import type { InstanceSandbox } from "../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { untilAdopted } from "../fixtures/adopted_services.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { AFTER_STOP, install } from "../fixtures/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

const WRITER = `import { writeFileSync } from "node:fs";
export function canWrite(path: string): boolean {
  try {
    writeFileSync(path, "");
    return true;
  } catch {
    return false;
  }
}`;

const withOldBinaries = test.skipIf(process.platform !== "linux" || whyNoReleasedBinary("fdf4ef19") !== undefined);

async function levelOf(node: ClusterNode, service: string): Promise<string> {
  return (await node.ask<InstanceSandbox[]>("sandboxes")).find(({ instance }) => instance.startsWith(`${service}@`))!
    .level;
}

withOldBinaries("a service of 5e40779 goes on without a sandbox until its next deploy", async () => {
  await using cluster = TestCluster.ofHomes({ pi: { command: [await releasedBinary("5e40779")] } });
  const node = cluster.nodes[0]!;
  await node.up();
  await node.deploy("writer", WRITER);
  await AFTER_STOP.run(node);
  await untilAdopted("writer", node);
  const canWrite = () => node.call<boolean>("writer", "canWrite", `${node.home}/note`);
  expect(await canWrite()).toBe(true);
  expect((await node.cell(["doctor"])).stdout).toContain("none for writer, deployed before Cell had one");

  node.write("writer/index.ts", WRITER);
  expect((await node.ok(["deploy", "./writer"])).stderr).not.toContain("before Cell had one");
  expect(await canWrite()).toBe(await levelOf(node, "writer") === "none");
  expect((await node.cell(["doctor"])).stdout).not.toContain("before Cell had one");
});

withOldBinaries("a service that fdf4ef19 has run in a sandbox keeps it", async () => {
  await using cluster = TestCluster.ofHomes({ pi: { command: [await releasedBinary("5e40779")] } });
  const node = cluster.nodes[0]!;
  await node.up();
  await node.deploy("writer", WRITER);
  await node.ok(["down"]);
  install(node, await releasedBinary("fdf4ef19"));
  await node.up();
  await node.call("writer", "canWrite", `${node.home}/note`);
  const level = await levelOf(node, "writer");
  await AFTER_STOP.run(node);
  await node.call("writer", "canWrite", `${node.home}/note`);
  expect(await levelOf(node, "writer")).toBe(level);
});
