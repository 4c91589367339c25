/** Services without `[cell.data]`, and host folders. Each test goes on from the one before. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { busyboxImage } from "../images/kit/mod.ts";
import { filesIn, KEY, NOTES, restore, untilBackedUp } from "./fixtures.ts";

let cluster: TestCluster;
let ann: ClusterNode;
let place: string;
let photos: string;

setDefaultTimeout(4 * MINUTE);

function copyOfPlace(name: string): string {
  cpSync(place, join(ann.folder, name), { recursive: true });
  return join(ann.folder, name);
}

function damage(folder: string, isChosen: (path: string) => boolean): void {
  const paths = [...filesIn(folder).keys()].filter(isChosen);
  expect(paths).not.toEqual([]);
  for (const path of paths) writeFileSync(join(folder, path), readFileSync(join(folder, path)).subarray(1));
}

async function backupText(): Promise<string> {
  return /^backup: [^]*/m.exec((await ann.ok(["status"])).stdout)![0];
}

describe.skipIf(process.platform !== "linux")("the backup of folders without copies", () => {
  beforeAll(async () => {
    cluster = TestCluster.ofHomes({ ann: {}, bob: {}, one: {}, two: {}, three: {} });
    ann = cluster.node("ann");
    place = join(ann.folder, "place");
    photos = join(ann.folder, "my photos");
    for (const folder of [place, photos]) mkdirSync(folder);
    await ann.up();
    await ann.ok(["backup", "--to", place], { env: KEY });
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("a service's data goes back in time, and is pulled and pushed", async () => {
    await ann.deploy("notes", NOTES, ["--observe", "0"]);
    await ann.call("notes", "add", "1");
    await untilBackedUp(ann, ["notes"]);
    const early = new Date();
    await ann.call("notes", "add", "2");
    await ann.ok(["data", "pull", "notes", "both"]);
    await ann.ok(["data", "restore", "notes", "--at", early.toISOString()]);
    expect(await ann.call<number[]>("notes", "list")).toEqual([1]);
    await ann.ok(["data", "push", "notes", "both", "--yes"]);
    expect(await ann.call<number[]>("notes", "list")).toEqual([1, 2]);
    expect((await ann.ok(["data", "notes"])).stdout).toContain("notes.db");
  });

  test("a host folder fails the health check until the user has answered", async () => {
    writeFileSync(join(photos, "cat"), "a cat");
    ann.write("album/album.ts", `export function read(): Promise<string> { return Bun.file("${photos}/cat").text(); }`);
    ann.write("album/cell.toml", `[cell.capsid]\nwrite = ["${photos}"]`);
    expect((await ann.ok(["deploy", "album", "--observe", "0"])).stderr).toContain("cell backup --include");
    await until(async () => (await ann.cell(["health", "--all"])).exit === 1, "the finding");
    expect(await backupText()).not.toContain("is complete");
    await ann.ok(["backup", "--exclude", photos]);
    await until(async () => (await ann.cell(["health", "--all"])).exit === 0, "its end");
    expect(await backupText()).toContain("you have excluded");
    await ann.ok(["backup", "--include", photos]);
    await untilBackedUp(ann, []);
  });

  test.skipIf(lacksTools("bwrap", "busybox"))("it is not complete while an image has data in no volume", async () => {
    const command = '["sh", "-c", "mkdir -p /srv/notes; echo x >/srv/notes/notes.db; exec sleep 1000000"]';
    ann.write(
      "box/cell.toml",
      `[cell]\nimage = "oci:${busyboxImage(join(ann.folder, "image"))}"\ncommand = ${command}`,
    );
    await ann.ok(["deploy", "box", "--observe", "0"]);
    await until(async () => (await backupText()).includes("it lacks /srv/notes of box on ann"), "the omission");
    expect(await backupText()).not.toContain("is complete");
    await ann.ok(["backup", "--exclude", "/srv/notes"]);
    expect(await backupText()).toContain("is complete");
    await ann.ok(["rm", "box", "--yes"]);
  });

  test("the time up to which it is complete stays visible while the place is away, also after a restart", async () => {
    renameSync(place, `${place}-away`);
    await until(async () => (await backupText()).includes("it fails"), "the fault");
    await ann.ok(["restart", "nucleus"]);
    expect(await backupText()).toContain("is complete up to");
    await until(async () => (await ann.cell(["health", "--all"])).exit === 1, "the finding");
    renameSync(`${place}-away`, place);
    await ann.call("notes", "add", "3");
    await untilBackedUp(ann, ["notes"]);
    await ann.call("notes", "add", "4");
    await ann.ok(["down"]);
  });

  test.skipIf(lacksTools("bwrap"))("a drill reads the host folder, and fails without any of the data", async () => {
    const drill = (from: string) => ann.cell(["restore", from, "--drill"], { env: { ...KEY, TMPDIR: ann.folder } });
    expect(await drill(place)).toMatchObject({ exit: 0 });
    const copy = copyOfPlace("without photos");
    rmSync(join(copy, "data/album"), { recursive: true });
    expect(await drill(copy)).toMatchObject({ exit: 1, stderr: expect.stringContaining(`error: ${photos} of album`) });
  });

  test("a restore takes a damaged service from its newest intact state, and fills an empty host folder", async () => {
    const copy = copyOfPlace("damaged");
    const segments = [...filesIn(copy).keys()].filter((path) => /^data\/notes\/segments\/.*\/\d+-\d+$/.test(path));
    const timeOf = (path: string): number => Number(path.split("-").at(-1));
    damage(copy, (path) => path === segments.sort((one, other) => timeOf(one) - timeOf(other)).at(-1));
    rmSync(join(photos, "cat"));
    const node = cluster.node("one");
    const { exit, stderr } = await node.cell(["restore", copy, "--yes"], { env: KEY });
    expect([exit, stderr]).toEqual([1, expect.stringMatching(/^error: notes: .* is damaged/m)]);
    expect(await node.call<number[]>("notes", "list")).toEqual([1, 2, 3]);
    expect(await node.call<string>("album", "read")).toBe("a cat");
    await node.ok(["down"]);
  });

  test("a service without an intact state does not answer until the user says so", async () => {
    const copy = copyOfPlace("ruined");
    damage(copy, (path) => path.startsWith("data/notes/chunks/"));
    const node = cluster.node("two");
    expect(await node.cell(["restore", copy, "--yes"], { env: KEY })).toMatchObject({ exit: 1 });
    await node.ok(["restart", "nucleus"]);
    expect((await node.cell(["call", "notes", "list"])).stderr).toContain("cell data takeover notes");
    await node.ok(["data", "takeover", "notes", "--yes"]);
    expect(await node.call<number[]>("notes", "list")).toEqual([]);
    await node.ok(["down"]);
  });

  test("each node's folder of a service is kept apart", async () => {
    const bob = cluster.node("bob");
    await ann.up();
    await bob.ok(["join", await ann.token()]);
    await untilNodeSpecsKnown([ann, bob]);
    await ann.deploy("notes", NOTES, ["--on", "bob", "--leave-data", "--observe", "0"]);
    await bob.ok(["exec", "notes", "--on", "bob", "--", "sh", "-c", "echo of bob > mark"]);
    await untilBackedUp(ann, []);
    await Promise.all([ann.kill(), bob.kill()]);
    const node = cluster.node("three");
    const { left } = await restore(node, place);
    expect(await node.call<number[]>("notes", "list")).toEqual([1, 2, 3, 4]);
    const pull = left.find((step) => step.startsWith("notes had other files on bob"))!.split(": cell ")[1]!;
    await node.ok(pull.split(" "), { env: KEY });
    expect(readFileSync(join(node.folder, "NEW_FOLDER/mark"), "utf8")).toBe("of bob\n");
  });
});
