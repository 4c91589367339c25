import { expect, test } from "bun:test";
import { $ } from "bun";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { ClusterBackupStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { lacksSeaweed, Seaweed } from "../data/fixtures/seaweed.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { deployNotes, KEY, NOTES, restore, runStepsIfLost, untilBackedUp, untilThreeCopies } from "./fixtures.ts";

const PLACE = "s3://bucket/home";

function statusOn(node: ClusterNode): Promise<ClusterBackupStatus> {
  return node.ask<ClusterBackupStatus>("clusterBackup");
}

function hasCredentials(node: ClusterNode): boolean {
  return existsSync(join(node.home, "keys/backup-deputy.json"));
}

/** Waits until the backup has the writes to these services from before this call, and lacks no code or secret. */
async function untilStored(node: ClusterNode, services: readonly string[]): Promise<void> {
  const now = new Date();
  let last: unknown;
  await until(
    async () => {
      const { written } = last = await statusOn(node);
      return written?.uncovered.length === 0 &&
        services.every((name) => written.data?.some((one) => one.service === name && (one.completeAt ?? 0) > now));
    },
    () => `the backup: ${JSON.stringify(last)}`,
    MINUTE,
  );
}

test.skipIf(lacksSeaweed())(
  "the deputy goes on while the writer hangs, and a restore has what happened meanwhile",
  async () => {
    await using s3 = new Seaweed();
    await using machines = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {}, next: {} });
    const [ann, bob, cid, next] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
    await ann.up();
    for (const node of [bob, cid]) await node.ok(["join", await ann.token()]);
    await untilNodeSpecsKnown([ann, bob, cid]);
    await s3.ready();
    const envFile = Object.entries(s3.variables).map((pair) => pair.join("=")).join("\n");
    const to = ["backup", "--to", PLACE, "--env-file", ann.write(".env.s3", envFile)];
    expect((await ann.ok(to, { env: KEY })).stderr).toContain("cell backup --deputy NODE");
    expect((await ann.cell(["backup", "--deputy", "bob"])).stderr).toMatch(/could then delete the backup[^]*--yes/);
    expect((await ann.cell(["backup", "--deputy", "dan", "--yes"])).stderr).toContain("no member is called dan");
    await ann.ok(["backup", "--deputy", "cid", "--yes"]);
    expect(hasCredentials(cid)).toBe(true);
    expect((await cid.cell(["backup", "--deputy", "bob", "--yes"])).stderr).toContain(
      "ann writes the cluster's backup",
    );
    expect((await ann.ok(["backup", "--deputy", "bob", "--yes"])).stderr).toContain("its deputy bob goes on");
    await until(() => !hasCredentials(cid), "the former deputy to delete the credentials");

    await deployNotes(ann, "notes", "copies = 3");
    const { node: owner } = await until(async () => (await ann.discover("notes"))[0], "its instance");
    if (owner !== "ann") await ann.ok(["move", "notes", owner, "ann"]);
    await untilThreeCopies(ann);
    await ann.ok(["kv", "put", "colour", "red"]);
    for (const node of [ann, bob, cid]) {
      await node.deploy(`at-${node.name}`, NOTES, ["--observe", "0"]);
      await node.call(`at-${node.name}`, "add", "1");
    }
    const client = new Bun.S3Client({
      endpoint: s3.variables.S3_ENDPOINT,
      accessKeyId: s3.variables.S3_ACCESS_KEY_ID,
      secretAccessKey: s3.variables.S3_SECRET_ACCESS_KEY,
      bucket: "bucket",
    });
    const namesIn = async (folder: string): Promise<string[]> =>
      (await client.list({ prefix: `home/${folder}/` })).contents?.map(({ key }) => key) ?? [];
    await until(async () => (await statusOn(ann)).written?.services.length === 4, "the writer to know all folders");
    await untilBackedUp(ann, []);
    const snapshots = await namesIn("data/at-cid/generations");

    ann.freeze();
    const frozenAt = new Date();
    for (const node of [bob, cid]) await node.call(`at-${node.name}`, "add", "2");
    await untilStored(cid, ["at-bob", "at-cid"]);
    const { stdout } = await cid.ok(["status"]);
    expect(stdout).toMatch(/is complete up to[^]*at-ann on ann[^]*its deputy bob writes it, because ann/);
    expect((await statusOn(bob)).written!.completeAt! < frozenAt).toBe(true);

    ann.thaw();
    await untilBackedUp(ann, []);
    await until(async () => (await statusOn(bob)).deputy?.isActing === false, "the deputy to hand back");
    expect(await namesIn("data/at-cid/generations")).toEqual(snapshots);

    await ann.kill();
    await until(async () => (await statusOn(bob)).deputy?.isActing, "the deputy to act again");
    for (const node of [bob, cid]) {
      await node.ok(["secret", "set", `new-${node.name}`, "WORD", "--new"], { stdin: `the word of ${node.name}` });
      await node.deploy(`new-${node.name}`, NOTES, ["--observe", "0"]);
      await node.call(`new-${node.name}`, "add", "3");
    }
    await cid.ok(["secret", "set", "at-cid", "WORD"], { stdin: "marlin" });
    await until(async () => (await cid.cell(["call", "notes", "add", "4"])).exit === 0, "notes to fail over", MINUTE);
    await cid.ok(["kv", "put", "colour", "blue"]);
    const states = async (): Promise<number> => (await namesIn("cluster/deputy/states")).length;
    await untilStored(bob, ["notes", "at-cid", "new-bob", "new-cid"]);
    // The time of completeness stands still with the writer's folder, so two further states show that the last key is in.
    for (const word of ["one", "two"]) {
      const before = await states();
      await cid.ok(["kv", "put", "filler", word]);
      await until(async () => await states() > before, "a further state");
    }
    await Promise.all([bob.kill(), cid.kill()]);
    await $`rm -rf ${ann.home} ${bob.home} ${cid.home}`;

    const report = await restore(next, PLACE, "--env-file", next.write(".env.s3", envFile));
    await runStepsIfLost(next, report);
    expect((await next.status()).node).toBe("ann");
    expect((await next.ok(["kv", "get", "colour"])).stdout).toContain("blue");
    const expected = {
      "notes": [4],
      "at-ann": [1],
      "at-bob": [1, 2],
      "at-cid": [1, 2],
      "new-bob": [3],
      "new-cid": [3],
    };
    for (const [service, numbers] of Object.entries(expected)) {
      await next.ok(["wait", "up", service]);
      expect([service, await next.call<number[]>(service, "list")]).toEqual([service, numbers]);
    }
    const words = { "at-cid": "marlin", "new-bob": "the word of bob", "new-cid": "the word of cid" };
    for (const [service, word] of Object.entries(words)) {
      expect(await next.call<string>(service, "environment"))
        .toContain(word);
    }
    await untilBackedUp(next, []);
    expect((await statusOn(next)).deputy).toBeUndefined();
  },
  8 * MINUTE,
);

test("a folder has no deputy, and a node shows its own time while the writer is away", async () => {
  await using machines = TestCluster.ofHomes({ ann: {}, bob: {} });
  const [ann, bob] = machines.nodes as [ClusterNode, ClusterNode];
  await ann.up();
  await bob.ok(["join", await ann.token()]);
  await untilNodeSpecsKnown([ann, bob]);
  const place = join(ann.folder, "place");
  mkdirSync(place);
  const refused = await ann.cell(["backup", "--to", place, "--deputy", "bob", "--yes"], { env: KEY });
  expect(refused.stderr).toContain("a deputy needs a bucket");
  expect((await ann.ok(["backup", "--to", place], { env: KEY })).stderr).not.toContain("deputy");
  await bob.deploy("notes", NOTES, ["--observe", "0"]);
  await bob.call("notes", "add", "1");
  await untilStored(ann, ["notes"]);

  await ann.kill();
  await until(async () => (await statusOn(bob)).ownFolders !== undefined, "bob to miss ann");
  expect((await bob.ok(["status"])).stdout).toMatch(/waits for ann.*\n {2}notes on this node: complete up to/);
}, 3 * MINUTE);
