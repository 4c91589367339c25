import { expect, test } from "bun:test";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../lib/base/mod.ts";
import { FullDisk } from "../../lib/package/testing/full_disk.ts";
import { type ClusterNode, type Running, TestCluster, until } from "../harness/mod.ts";
import { untilVoters } from "../store/wait_for_voters.ts";
import { recipe, type } from "./manual.ts";
import { valueOf } from "./store_probes.ts";

const [SAVE, RESTORE] = recipe("cluster/store", "Backups") as [string, string];
/** What a restore writes, in this order. */
const STEPS = ["store.here", "member-1", "member-1/id.here", "member-1/0000000001.log"];

/** Saves a store of some megabytes, and loses it. */
async function loseStore(node: ClusterNode): Promise<void> {
  await node.ok(["deploy", "consensus"]);
  const writes = Array.from({ length: 8 }, (_, key) => JSON.stringify({ key: `${key}`, value: "x".repeat(1_000_000) }));
  await node.ok(["call", "consensus", "write", "-"], { stdin: writes.join("\n") });
  await node.ok(["kv", "put", "color", "blue"]);
  await type(node, [SAVE]);
  await endStore(node);
}

async function endStore(node: ClusterNode): Promise<void> {
  for (const command of ["stop", "rm"]) await node.ok([command, "consensus"]);
  rmSync(join(node.home, "data/consensus"), { recursive: true });
}

/** Kills a process as soon as a file is there. A poll with pauses would miss the step. */
async function killAt(running: Running, path: string): Promise<void> {
  for (const untilMs = performance.now() + 30_000; !existsSync(path) && performance.now() < untilMs;);
  await running.kill();
}

test("a new machine whose restore of a backup is killed does not start empty", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.node("node-1");
  await node.ok(["deploy", "consensus"]);
  await node.ok(["kv", "put", "color", "blue"]);
  await node.ok(["backup", "pi.backup"]);
  await node.kill();
  rmSync(node.home, { recursive: true });
  await killAt(node.start(["restore", "pi.backup"]), join(node.home, "restore-unfinished"));
  const { exit, stderr } = await node.cell(["up"]);
  if (exit !== 0) {
    expect(stderr).toContain("a restore of this home was not finished");
    await type(node, recipe("operating/backups", "A node in one file").slice(1, 2));
  }
  expect(await valueOf(node, "color")).toBe("blue");
});

test("a restore that is killed at any step, or finds the disk full, is finished or refused", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.node("node-1");
  const data = join(node.home, "data/consensus");
  await loseStore(node);
  for (const step of STEPS) {
    const restore = node.start(["consensus", "snapshot", "restore", "store.snapshot"]);
    await killAt(restore, join(data, step));
    const { exit, stderr } = await node.cell(["deploy", "consensus"]);
    if (exit !== 0) {
      expect(stderr).toContain("the restore of a snapshot was not finished");
      await type(node, [RESTORE, "cell deploy consensus"]);
    }
    expect(await valueOf(node, "color")).toBe("blue");
    await endStore(node);
  }

  using disk = FullDisk.at(data, 4 * MIB);
  if (disk === undefined) return;
  await expect(type(node, [RESTORE])).rejects.toThrow("the disk is full");
  await expect(type(node, ["cell deploy consensus"])).rejects.toThrow("was not finished");
});

test("a restored store gets a member on its node, also where a deploy would choose other nodes", async () => {
  await using cluster = await TestCluster.start({ zed: {}, ann: {}, bob: {} });
  const founder = cluster.node("zed");
  await loseStore(founder);
  await type(founder, [RESTORE, "cell deploy consensus --instances 2"]);
  await untilVoters(founder, "ann", "zed");
  expect(await valueOf(cluster.node("bob"), "color")).toBe("blue");
});

test("a restore does not replace a store whose member is silent for a moment", async () => {
  await using cluster = await TestCluster.start(2);
  const [founder, other] = cluster.nodes as [ClusterNode, ClusterNode];
  await founder.ok(["deploy", "consensus", "--on", other.name]);
  await type(founder, [SAVE, "cell kv put color blue"]);
  const { pid } = (await other.json<{ pid: number }[]>(["ps", "consensus", "--json"]))[0]!;
  process.kill(pid, "SIGSTOP");
  const restore = founder.start(["consensus", "snapshot", "restore", "store.snapshot"]);
  try {
    await until(() => restore.stderr !== "", "the restore to find no leader");
  } finally {
    process.kill(pid, "SIGCONT");
  }
  await restore.until(() => /error|has the keys/.test(restore.stderr), "the restore to end");
  expect(restore.stderr).toContain("has been written to");
  expect(await valueOf(founder, "color")).toBe("blue");
});
