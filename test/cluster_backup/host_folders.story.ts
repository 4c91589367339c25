/** Host folders that are disks, lie within each other, or have the place in them. Each test goes on from the one before. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { mkdirSync, readdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { hostFolderName } from "../../lib/backup/cluster/place/mod.ts";
import { MINUTE } from "../../lib/base/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { KEY, restore, untilBackedUp } from "./fixtures.ts";

/** The user's files, whose names resemble those of Cell's own. */
const ODD_FILES = [".draft-2/text", ".x.here"];

let cluster: TestCluster;
let ann: ClusterNode;

setDefaultTimeout(4 * MINUTE);

const at = (path: string): string => join(ann.folder, path);
const namesIn = (path: string): string[] => readdirSync(at(path)).sort();

function write(path: string): void {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), path);
}

async function deployWriter(name: string, path: string): Promise<string> {
  ann.write(`${name}/${name}.ts`, "export function ping(): void {}");
  ann.write(`${name}/cell.toml`, `[cell.capsid]\nwrite = ["${at(path)}"]`);
  return (await ann.ok(["deploy", name, "--observe", "0"])).stderr;
}

async function untilFinding(text: string): Promise<void> {
  let last = "";
  await until(async () => {
    const { exit, stdout, stderr } = await ann.cell(["health", "--all"]);
    return (last = stdout + stderr).includes(text) && exit === 1;
  }, () => `the finding "${text}" in: ${last}`);
}

describe.skipIf(process.platform !== "linux")("the backup of host folders", () => {
  beforeAll(async () => {
    cluster = TestCluster.ofHomes({ ann: {}, one: {} });
    ann = cluster.node("ann");
    for (const path of ["a", "inner/b", ...ODD_FILES]) write(`nas/${path}`);
    symlinkSync("a", at("nas/.link.here"));
    for (const path of ["nas/place", "disk"]) mkdirSync(at(path));
    await ann.up();
    await ann.ok(["backup", "--to", at("nas/place")], { env: KEY });
    for (const [name, path] of [["inner", "nas/inner"], ["outer", "nas"], ["mounted", "disk"]] as const) {
      await deployWriter(name, path);
      await ann.ok(["backup", "--include", at(path)]);
    }
    await untilBackedUp(ann, []);
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("a single file is refused at once, with advice that works", async () => {
    write("file");
    expect(await deployWriter("single", "file")).not.toContain("--include");
    const { exit, stderr } = await ann.cell(["backup", "--include", at("file")]);
    expect([exit === 0, stderr]).toEqual([false, expect.stringContaining(`cell backup --exclude ${at("file")}`)]);
    await ann.ok(["backup", "--exclude", at("file")]);
  });

  test("the file of a node says that it lacks them", async () => {
    const { stderr } = await ann.ok(["backup", at("node.backup"), "--keys"]);
    expect(stderr).toContain(`it lacks the host folder ${at("disk")} of mounted`);
  });

  test.skipIf(process.geteuid?.() !== 0)("a disk may come late, and is missed after a restart", async () => {
    const [disk, inner] = [at("disk"), at("disk/usb")];
    const unmount = (path: string) => Bun.$`umount --lazy ${path}`.nothrow().quiet();
    await using _ = { [Symbol.asyncDispose]: async () => void await unmount(disk) };
    await Bun.$`mount -t tmpfs none ${disk} && mkdir ${inner} && mount -t tmpfs none ${inner}`;
    write("disk/usb/film");
    await untilBackedUp(ann, []);
    await ann.ok(["down"]);
    const whole = new Date();
    await unmount(inner);
    await ann.up();
    await untilFinding("lacks usb");
    const source = at(`nas/place/data/mounted/nodes/ann/${hostFolderName(disk)}`);
    await ann.ok(["data", "pull", source, "kept", "--at", whole.toISOString()], { env: KEY });
    expect(namesIn("kept/usb")).toEqual(["film"]);
    await ann.ok(["down"]);
    await unmount(disk);
    await ann.up();
    await untilFinding(`${disk}, which is not mounted`);
    await Bun.$`mount -t tmpfs none ${disk}`;
    write("disk/photo");
    await untilBackedUp(ann, []);
    await ann.ok(["down"]);
  });

  test("a restore fills them around the place, and says how to get the files of one that it leaves alone", async () => {
    if (process.geteuid!() !== 0) {
      write("disk/photo");
      await untilBackedUp(ann, []);
    }
    await ann.cell(["down"]);
    for (const name of namesIn("nas")) if (name !== "place") rmSync(at(`nas/${name}`), { recursive: true });
    rmSync(at("disk/photo"), { force: true });
    for (const path of ["nas/.DS_Store", "disk/other"]) write(path);
    const node = cluster.node("one");
    const { left } = await restore(node, at("nas/place"));
    expect(namesIn("nas")).toEqual([".DS_Store", ".draft-2", ".link.here", ".x.here", "a", "inner", "place"]);
    expect([namesIn("nas/inner"), readlinkSync(at("nas/.link.here"))]).toEqual([["b"], "a"]);
    await untilBackedUp(node, []);
    const pull = left.find((step) => step.startsWith(at("disk")))!.split(": cell ")[1]!.split(" ");
    await node.ok(pull, { env: KEY });
    expect(readdirSync(join(node.folder, "NEW_FOLDER"))).toEqual(["photo"]);
    const ofOuter = at(`nas/place/data/outer/nodes/ann/${hostFolderName(at("nas"))}`);
    await node.ok(["data", "pull", ofOuter, "nas"], { env: KEY });
    expect(readdirSync(join(node.folder, "nas"))).not.toContain("place");
  });
});
