/** The place of a cluster's backup that the newest release has written. Each test goes on from the one before. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { cpSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { ClusterKey, secretOfFolder } from "../../../lib/backup/cluster/place/mod.ts";
import { DAY } from "../../../lib/base/mod.ts";
import { BackupKey, FolderStorage, Repository } from "../../../lib/data/backup/mod.ts";
import { deployNotes, filesIn, KEY, NOTES, restore, untilBackedUp } from "../../cluster_backup/fixtures.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { IN_PLACE, install, untilHealthy } from "../fixtures/upgrade_methods.ts";

const LEDGER = `import { method } from "cell";
export const book = method({ on: "paid" }, (_: { n: number }) => {});`;

let cluster: TestCluster;
let old: ClusterNode;
let place: string;
/** A time at which `notes` had only its first number. */
let early: Date;

setDefaultTimeout(BUILD_MS_MAX);

const states = (): string[] => readdirSync(join(place, "cluster/states"));
const numbersOf = (node: ClusterNode, service: string): Promise<number[]> => node.call(service, "list");

/** Restores a copy of the place, because a restore takes its place over. */
async function restoreCopy(name: string, ...options: string[]): Promise<ClusterNode> {
  const node = cluster.node(name);
  cpSync(place, join(node.folder, "place"), { recursive: true });
  await restore(node, join(node.folder, "place"), ...options);
  return node;
}

/** Leaves a note by which the writer has run for 40 days since it wrote the present states. */
async function ageStates(): Promise<void> {
  const { writerKeys } = await ClusterKey.derive(KEY.CELL_BACKUP_KEY);
  const key = await BackupKey.derive(secretOfFolder(writerKeys, "cluster"));
  const seenMs = Object.fromEntries(states().map((name) => [`states/${name}`, 0]));
  await new Repository(place, new FolderStorage(join(place, "cluster")), key)
    .writeNote("clock/1000-00000000", { runMs: 40 * DAY, provedMs: 40 * DAY, seenMs });
}

const isSkipped = process.platform !== "linux" || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined;

describe.skipIf(isSkipped)(`a cluster's backup of ${NEWEST_RELEASE}`, () => {
  beforeAll(async () => {
    cluster = TestCluster.ofHomes({ old: PATIENT_NODE, first: {}, earlier: {}, last: {} });
    old = cluster.node("old");
    place = join(old.folder, "place");
    mkdirSync(place);
    install(old, await releasedBinary(NEWEST_RELEASE));
    await old.up();
    await old.ok(["secret", "set", "notes", "WORD", "--new"], { stdin: "swordfish" });
    await deployNotes(old, "notes");
    await old.ok(["backup", "--to", place], { env: KEY });
    await old.call("notes", "add", "1");
    await untilBackedUp(old, ["notes"]);
    early = new Date();
    await old.call("notes", "add", "2");
    await old.deploy("plain", NOTES, ["--observe", "0"]);
    await old.call("plain", "add", "10");
    await old.ok(["kv", "put", "colour", "red"]);
    await old.deploy("ledger", LEDGER, ["--observe", "0"]);
    await old.ok(["publish", "paid", "n:=1", "--after", "5h"]);
    await untilBackedUp(old, ["notes"]);
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("this version restores its data, secrets, store and events", async () => {
    await using node = await restoreCopy("first");
    expect(await numbersOf(node, "notes")).toEqual([1, 2]);
    expect(await node.call<string>("notes", "environment")).toContain("swordfish");
    expect((await node.ok(["kv", "get", "colour"])).stdout).toBe("red\n");
    expect(await node.ask<object>("eventTotals")).toMatchObject({ delayed: 1 });
    // That release has backed up no files of a service without `[cell.data]`.
    expect(await numbersOf(node, "plain")).toEqual([]);
    await untilHealthy(node, "--all");
  });

  test("the upgraded node goes on writing it, and the earlier times still restore", async () => {
    const before = states();
    await IN_PLACE.run(old);
    await old.call("notes", "add", "3");
    await untilBackedUp(old, ["notes"]);
    await untilHealthy(old, "--all");
    await old.ok(["down"]);
    expect(states()).toEqual(expect.arrayContaining(before));

    await using node = await restoreCopy("earlier", "--at", early.toISOString());
    expect(await numbersOf(node, "notes")).toEqual([1]);
  });

  test("pruning deletes its expired states and pieces, and the rest restores with the files that it lacked", async () => {
    const [expired, files] = [states().length, filesIn(join(place, "cluster/pieces"))];
    await ageStates();
    await old.up();
    await old.ok(["kv", "put", "colour", "blue"]);
    await until(() => states().length < expired, () => `fewer than ${expired} states: ${states()}`);
    await untilBackedUp(old, ["notes"]);
    await old.ok(["down"]);
    expect(new Set(files.keys()).difference(filesIn(join(place, "cluster/pieces"))).size).toBeGreaterThan(0);

    await using node = await restoreCopy("last");
    expect(await numbersOf(node, "notes")).toEqual([1, 2, 3]);
    expect(await numbersOf(node, "plain")).toEqual([10]);
    expect(await node.call<string>("notes", "environment")).toContain("swordfish");
    expect((await node.ok(["kv", "get", "colour"])).stdout).toBe("blue\n");
  });
});
