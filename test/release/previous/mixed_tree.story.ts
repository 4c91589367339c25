/** A data folder travels between a node of 0.2.0 and one of this version, and arrives exactly once both are new. */
import { expect, test } from "bun:test";
import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { removeTreeSync } from "../../../lib/data/changes/mod.ts";
import { describeTree, writeSampleTree } from "../../../lib/data/changes/testing/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { PATIENT_NODE } from "./patient_node.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";
import { addItem, deployStock, makeOwner, setBackupKey, untilBackedUp } from "./stock_service_fixture.ts";

const RELEASE = "cfcee229";

function at(node: ClusterNode, path: string): string {
  return join(node.home, "data/stock", path);
}

/** Pulls the data with this command, and returns the new folder. */
async function pull(node: ClusterNode, command: string[], ...args: string[]): Promise<string> {
  const folder = mkdtempSync(join(node.folder, "pulled-"));
  await node.ok(["data", "pull", "stock", folder, ...args], { command });
  return folder;
}

function expectPhotos(folder: string): void {
  expect(["a", "b"].map((name) => readFileSync(join(folder, name), "utf8"))).toEqual(["photo", "photo"]);
}

/** Renames a folder that the follower already has. Resolves with whether the follower has kept its file. */
async function renamePhotos(owner: ClusterNode, follower: ClusterNode, name: string): Promise<boolean> {
  mkdirSync(at(owner, "inbox"));
  writeFileSync(at(owner, "inbox/a"), "photo");
  linkSync(at(owner, "inbox/a"), at(owner, "inbox/b"));
  await addItem(owner, name);
  const { birthtimeMs } = statSync(at(follower, "inbox/a"));
  renameSync(at(owner, "inbox"), at(owner, name));
  await addItem(owner, name);
  expectPhotos(at(follower, name));
  return statSync(at(follower, `${name}/a`)).birthtimeMs === birthtimeMs;
}

/** Expects that a copy, a move, a pull, a push and a restore each keep a tree as it is. */
async function expectExactTransfers(owner: ClusterNode, follower: ClusterNode): Promise<void> {
  mkdirSync(at(owner, "files"));
  writeSampleTree(at(owner, "files/tree"));
  const tree = describeTree(at(owner, "files"));
  await makeOwner(follower, 2);
  expect(describeTree(at(follower, "files"))).toEqual(tree);
  const time = await untilBackedUp(follower);
  const pulled = [await pull(owner, owner.command), await pull(owner, owner.command, "--at", time)];
  for (const folder of pulled) expect(describeTree(join(folder, "files"))).toEqual(tree);
  for (const args of [["push", "stock", pulled[0]!], ["restore", "stock", "--at", time]]) {
    removeTreeSync(at(follower, "files"));
    await owner.ok(["data", ...args, "--yes"]);
    await addItem(owner, args[0]!);
    for (const node of [owner, follower]) expect(describeTree(at(node, "files"))).toEqual(tree);
  }
  for (const folder of [...pulled, at(follower, "files")]) removeTreeSync(folder);
  await addItem(owner, "last");
}

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary(RELEASE) !== undefined)(
  `copies, journals, backups, pulls and pushes work with ${RELEASE} in both directions, and are exact after its upgrade`,
  async () => {
    const released = [await releasedBinary(RELEASE)];
    await using cluster = await TestCluster.start({
      newer: PATIENT_NODE,
      older: { ...PATIENT_NODE, command: released },
    });
    const [newer, older] = cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    await setBackupKey(newer);
    const settings = ["copies = 2", `backup = "${mkdtempSync(join(newer.folder, "usb-"))}"`];
    await deployStock(newer, settings);

    // Each owner restores a state that the other version has backed up, and serves the other version's commands.
    await makeOwner(newer, 2);
    for (const [owner, follower] of [[newer, older], [older, newer]] as const) {
      await renamePhotos(owner, follower, owner.name);
      const time = await untilBackedUp(owner);
      await follower.ok(["data", "push", "stock", await pull(follower, follower.command), "--yes"]);
      expectPhotos(at(owner, owner.name));
      await makeOwner(follower, 2);
      removeTreeSync(at(follower, owner.name));
      await owner.ok(["data", "restore", "stock", "--at", time, "--yes"]);
      expectPhotos(at(follower, owner.name));
      await makeOwner(follower, 2);
    }

    await deployStock(newer, [...settings, 'exclude = ["older/"]']);
    await addItem(newer, "journaled");
    expect([newer, older].map((node) => existsSync(at(node, "older")))).toEqual([true, false]);

    // Only the old journal has this file, and the copy would get a new id without it.
    const id = readFileSync(at(older, ".copy.here"), "utf8");
    await older.kill();
    removeTreeSync(at(older, "labels/journaled"));
    older.command = newer.command;
    await older.up();
    await addItem(newer, "upgraded");
    await makeOwner(newer, 2);
    expect(readFileSync(at(older, ".copy.here"), "utf8")).toBe(id);

    expect(await renamePhotos(newer, older, "holiday")).toBe(true);
    expectPhotos(join(await pull(newer, released, "--at", await untilBackedUp(newer)), "holiday"));
    writeFileSync(Buffer.from(at(newer, "café"), "latin1"), "");
    const partial = await newer.ok(["data", "pull", "stock", "partial"], { command: released });
    expect(partial.stderr).toContain("left out: caf");
    expect((await newer.ok(["data", "pull", "stock", "whole"])).stderr).not.toContain("left out");
    await expectExactTransfers(newer, older);
    expect(existsSync(at(newer, "older"))).toBe(false);
    expectPhotos(join(newer.home, "copies/stock/excluded/older"));
  },
  BUILD_MS_MAX,
);
