import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { deployNotes, KEY, NOTES, runStepsIfLost, untilBackedUp } from "./fixtures.ts";

const SECOND_KEY = { CELL_BACKUP_KEY: "the second key of the tests" };

test("the cluster's key is replaced twice in one place, and the last one alone restores all", async () => {
  await using machines = TestCluster.ofHomes({ ann: {}, bob: {}, past: {}, next: {} });
  const [ann, bob, past, next] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
  await ann.up();
  await bob.ok(["join", await ann.token()]);
  await untilNodeSpecsKnown([ann, bob]);
  const place = join(ann.folder, "place");
  mkdirSync(place);
  await ann.ok(["backup", "--to", place], { env: KEY });
  await bob.ok(["secret", "set", "board", "WORD", "--new"], { stdin: "swordfish" });
  await bob.deploy("board", NOTES, ["--observe", "0"]);
  await deployNotes(ann, "notes", "copies = 1", "--where", "node=ann");
  await ann.deploy("gone", NOTES, ["--observe", "0"]);
  for (const service of ["board", "notes", "gone"]) await ann.call(service, "add", "1");
  await untilBackedUp(ann, ["notes"]);
  // Nothing stores the files of a removed service again, so they stay under the first key.
  await ann.ok(["rm", "gone"]);
  await untilBackedUp(ann, ["notes"]);
  const at = new Date().toISOString();

  expect((await ann.cell(["backup", "--to", place], { env: SECOND_KEY })).stderr).toMatch(/be replaced[^]*--yes/);
  await ann.ok(["backup", "--to", place, "--yes"], { env: SECOND_KEY });
  await untilBackedUp(ann, ["notes"]);
  const { key } = JSON.parse((await ann.ok(["backup", "--new-key", "--yes", "--json"], { env: { CI: "" } })).stdout);
  const env = { CELL_BACKUP_KEY: key };
  for (const service of ["board", "notes"]) await ann.call(service, "add", "2");
  await untilBackedUp(ann, ["notes"]);
  await ann.ok(["health", "--all"]);
  await Promise.all([ann.kill(), bob.kill()]);

  const restore = ["restore", place, "--yes", "--json"];
  expect((await next.cell(restore, { env: KEY })).stderr).toMatch(/has been replaced.*--at 20/);
  expect((await next.cell([...restore, "--at", at], { env })).stderr).toContain("an earlier key");
  const pull = (name: string, folder: string): string[] => ["data", "pull", join(place, "data", name), folder];
  expect((await next.cell(pull("notes", "refused"), { env: KEY })).stderr).toContain("another key");
  await next.ok([...pull("notes", "by-old"), "--at", at], { env: KEY });
  await next.ok(pull("gone", "by-new"), { env });

  const earlier = JSON.parse((await past.ok([...restore, "--at", at], { env: KEY })).stdout);
  expect(earlier.left.join("\n")).toContain("it has a newer key");
  await runStepsIfLost(past, earlier);
  await past.ok(["wait", "up", "notes"]);
  expect(await past.call<number[]>("notes", "list")).toEqual([1]);
  await past.kill();

  await runStepsIfLost(next, JSON.parse((await next.ok(restore, { env })).stdout));
  for (const service of ["board", "notes"]) {
    await next.ok(["wait", "up", service]);
    expect(await next.call<number[]>(service, "list")).toEqual([1, 2]);
  }
  expect(await next.call<string>("board", "environment")).toContain("swordfish");
  await untilBackedUp(next, ["notes"]);
}, 6 * MINUTE);

test("a service's own backup goes on in its place after cell secret set", async () => {
  await using machines = TestCluster.ofHomes({ ann: {} });
  const [ann] = machines.nodes as [ClusterNode];
  const place = join(ann.folder, "place");
  mkdirSync(place);
  const setKey = ["secret", "set", "notes", "CELL_BACKUP_KEY"];
  const add = async (number: string): Promise<void> => {
    await ann.call("notes", "add", number);
    const now = new Date();
    const timeOf = async (): Promise<Date | null | undefined> =>
      (await ann.ask<NodeDataStatus>("dataStatus", "notes")).owned?.backup?.completeAt;
    await until(async () => (await timeOf() ?? 0) > now, "the backup");
  };
  await ann.ok([...setKey, "--new"], { stdin: KEY.CELL_BACKUP_KEY });
  await deployNotes(ann, "notes", `copies = 1\nbackup = "${place}"`);
  await add("1");
  const at = new Date().toISOString();
  await ann.ok([...setKey, "--yes"], { stdin: SECOND_KEY.CELL_BACKUP_KEY });
  await add("2");

  await ann.ok(["data", "pull", place, "newest"], { env: SECOND_KEY });
  expect((await ann.cell(["data", "pull", place, "refused"], { env: KEY })).stderr).toContain("another key");
  expect((await ann.cell(["data", "restore", "notes", "--at", at, "--yes"])).stderr).toContain("an earlier key");
  await ann.ok(["data", "pull", place, "earlier", "--at", at], { env: KEY });
  expect(await ann.call<number[]>("notes", "list")).toEqual([1, 2]);
}, 3 * MINUTE);
