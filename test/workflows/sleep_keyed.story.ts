/** Of the services with one owner, only those with keys scale to zero. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { InstanceStatus } from "../../lib/service/agent_api/mod.ts";
import { QUICK_HEARTBEAT, TestCluster, until } from "../harness/mod.ts";

const CONFIG = '[cell.biology]\nmin_replicas = 0\nidle_after = "1s"\n[cell.data]\ncopies = 2\n';
const SOURCES = {
  plain: "export const pid = (): number => process.pid;",
  keyed: `import { method } from "cell";
export const pid = method({ shardBy: "key" }, (key: string): number => process.pid);`,
};

test("a keyed service sleeps, and a call from any node wakes it; one without keys stays up", async () => {
  const options = { node: [QUICK_HEARTBEAT] };
  await using cluster = await TestCluster.start({ ann: options, bob: options });
  const ann = cluster.node("ann");
  for (const [name, source] of Object.entries(SOURCES)) {
    ann.write(`${name}/index.ts`, source);
    ann.write(`${name}/cell.toml`, CONFIG);
    await ann.ok(["deploy", `./${name}`, "--yes"]);
  }
  const plainPid = await ann.call<number>("plain", "pid");
  const isAsleep = async (): Promise<boolean> => {
    const instances = await Promise.all(cluster.nodes.map((node) => node.ask<InstanceStatus[]>("instances")));
    return !instances.flat().some(({ service }) => service === "keyed");
  };
  for (const node of cluster.nodes) {
    await until(isAsleep, "keyed to scale to zero");
    // The owner's report that the last call woke the service may still be the newest one here.
    await until(async () => (await node.cell(["health", "--all"])).exit === 0, "the sleeping service to be healthy");
    expect(await isAsleep()).toBe(true);
    await node.ok(["wait", "synced", "keyed"]);
    await node.ok(["call", "keyed", "pid", "a"]);
  }
  expect(await ann.call<number>("plain", "pid")).toBe(plainPid);
}, 4 * MINUTE);
