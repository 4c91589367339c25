import { expect, test } from "bun:test";
import { join } from "node:path";
import { Random } from "../../../lib/base/sim/mod.ts";
import { soakSize } from "../../../lib/base/testing/mod.ts";
import { oddRecords } from "../../../lib/fleet/core/testing/odd_records.ts";
import { readRecordFile, RecordFile } from "../../../lib/fleet/record_file.ts";
import { loadIdentity } from "../../../lib/net/identity/mod.ts";
import type { FleetStatus } from "../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { helloSource, untilNodeSpecsKnown, untilRunning } from "./hello_fixture.ts";

const SERVICES = soakSize(20, 100);

/** Signs odd records of every kind with the key of a stopped node, and adds them to its file. */
async function storeOddRecords({ home, name }: ClusterNode, nodes: readonly string[]): Promise<void> {
  const { node } = loadIdentity(join(home, "keys"))!;
  const path = join(home, "fleet.records");
  const { cluster, entries } = readRecordFile(path)!;
  const writer = { id: node.nodeId, name, nodes, clock: Date.now(), sign: (bytes: Uint8Array) => node.sign(bytes) };
  const odd = Array.from(
    { length: SERVICES },
    (_, seed) => oddRecords(new Random(seed), { ...writer, service: `odd-${seed}` }),
  );
  // A node that is drained stays so, which is not what this story is about.
  const records = odd.flat().filter(({ body }) => body.kind !== "node");
  const file = new RecordFile(path, cluster, () => entries, expect.unreachable);
  await file.commit(records.map(({ bytes }) => ({ kind: "record", bytes })), () => {});
}

test("agents that have received and stored odd records restart, deploy and report", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(cluster.nodes);
  const ids = (await ann.members()).map(({ id }) => id);
  await bob.ok(["down"]);
  await storeOddRecords(bob, ids);
  await bob.up();
  const hasOddServices = async () => (await ann.ask<FleetStatus>("fleet")).services.length > SERVICES / 4;
  await until(hasOddServices, "ann to receive the odd records");

  await ann.ok(["down"]);
  await ann.up();
  await cluster.untilAgreed();
  await ann.deploy("hello", helloSource("one"), ["--keep", "2"]);
  await untilRunning(bob, ["ann:1", "bob:1"]);
  expect(await bob.call<string>("hello", "greet")).toBe("one");

  for (const command of [["status", "--all"], ["health"], ["domains"]]) {
    const { stdout, stderr } = await ann.cell(command);
    expect(stdout + stderr).not.toMatch(/INTERNAL|TypeError|RangeError|Invalid Date/);
  }
  for (const node of cluster.nodes) {
    const { stdout } = await node.ok(["logs", "nucleus", "-n", "100000"]);
    expect(stdout).not.toMatch(/ -- error: |TypeError|RangeError/);
    expect(stdout.split("\n").filter((line) => line.includes("odd-")).length).toBeLessThan(5 * SERVICES);
  }
});
