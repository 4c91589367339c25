/** The simulation in `lib/agent/ownership` checks the rules, and `test/stability` a home that is offline. */
import { expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { untilVoting } from "../release/fixtures/store_member_controls.ts";

const NOTES = `import { readdirSync, writeFileSync } from "node:fs";
export function add(name: string): string[] { writeFileSync(name, ""); return readdirSync("."); }`;

async function deploy(node: ClusterNode, settings: string): Promise<string> {
  node.write("notes/notes.ts", NOTES);
  node.write("notes/cell.toml", `[cell.data]\n${settings}`);
  return (await node.ok(["deploy", "notes", "--yes"])).stderr;
}

async function untilData(node: ClusterNode, text: string, followers: number): Promise<void> {
  let printed = "";
  await until(async () => {
    printed = (await node.cell(["data", "notes"])).stdout;
    return printed.includes(text) && printed.split(" in sync ").length === followers + 1;
  }, () => `"${text}" and ${followers} followers in sync:\n${printed}`);
}

test.skipIf(process.platform !== "linux")(
  "a join and a deploy name stay_up, which keeps two nodes up, and lets three fail over",
  async () => {
    await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {} });
    const [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await ann.up();
    await deploy(ann, "");
    const joined = await bob.ok(["join", await ann.token()]);
    expect(joined.stderr).toMatch(/notes on ann .* stops while bob is off\. .*`stay_up = true`/);
    await untilNodeSpecsKnown([ann, bob]);
    expect(await deploy(ann, "copies = 2")).toMatch(/notes depends on both nodes\. .*`stay_up = true`/);
    expect(await deploy(ann, "stay_up = true\nmin_copies = 2")).toContain("min_copies = 2 wins over stay_up");

    expect(await deploy(ann, "stay_up = true")).not.toContain("stay_up");
    await untilData(ann, "failover: only by cell data takeover, because the cluster has fewer than three members", 1);
    await bob.ok(["down"]);
    await ann.call("notes", "add", "alone");
    await bob.up();

    expect((await cid.ok(["join", await ann.token()])).stderr).not.toContain("stay_up");
    await untilData(ann, "failover: automatic", 2);
    await untilVoting(ann, 3);
    const { copies } = await ann.json<OwnedDataStatus>(["data", "notes", "--json"]);
    expect(copies[0]!.node).toBe("ann");
    await ann.kill();
    await until(async () => (await bob.cell(["call", "notes", "add", "later"])).exit === 0, "a failover", 2 * MINUTE);
    expect(await bob.call<string[]>("notes", "add", "later")).toContain("alone");
  },
  5 * MINUTE,
);

test.skipIf(process.platform !== "linux")(
  "a takeover names the restore that brings back the writes which the lost owner has made alone",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {} });
    await untilNodeSpecsKnown(cluster.nodes);
    const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
    const place = mkdtempSync(join(ann.folder, "backup-"));
    await ann.ok(["secret", "set", "notes", "CELL_BACKUP_KEY", "--new"], { stdin: "a key that only tests use" });
    await deploy(ann, `stay_up = true\nbackup = "${place}"`);
    await untilData(ann, "fewer than three members", 1);
    const [owner, follower] = (await ann.ok(["data", "notes"])).stdout.match(/^ann +owner/m) ? [ann, bob] : [bob, ann];
    await follower.ok(["down"]);
    await owner.call("notes", "add", "alone");
    const writtenAtMs = Date.now();
    await until(async () => {
      const { backup } = await owner.json<{ backup: { completeAt: string } }>(["data", "notes", "--json"]);
      return Date.parse(backup.completeAt) > writtenAtMs + 2 * SECOND;
    }, "the backup");
    await owner.kill();
    await follower.up();

    const { stderr } = await follower.ok(["data", "takeover", "notes", "--yes"]);
    expect(await follower.call<string[]>("notes", "add", "later")).not.toContain("alone");
    await follower.ok([.../cell (data restore .*)/.exec(stderr)![1]!.split(" "), "--yes"]);
    expect(await follower.call<string[]>("notes", "add", "last")).toContain("alone");
  },
  5 * MINUTE,
);
