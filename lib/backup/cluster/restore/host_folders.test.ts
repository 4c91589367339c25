import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../../base/testing/mod.ts";
import type { PlannedFolder } from "../restore_plan.ts";
import { HostFolders } from "./host_folders.ts";

const WHOLE: PlannedFolder = { source: "", dataAtMs: 1, warning: null };
const LOST: PlannedFolder = { source: "", dataAtMs: null, warning: "it is gone" };

let root: string;
let nas: string;
eachInFolder((made) => void (nas = join(root = made, "nas")));

function write(folder: string, files: readonly string[]): void {
  for (const file of files) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), "");
  }
}

/** A backup with these files; a lost one without any. */
function stored(...files: string[]): Parameters<HostFolders["download"]>[0] {
  const describe = (): Promise<PlannedFolder> => Promise.resolve(files.length > 0 ? WHOLE : LOST);
  return { describe, download: (path) => (write(path!, files), describe()) };
}

const entriesOf = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();

test.each([false, true])("a shared folder returns although one service's backup of it is lost: %p", async (isFirst) => {
  const hosts = new HostFolders([nas, nas], undefined);
  const planned = [];
  for (const backup of isFirst ? [stored(), stored("a")] : [stored("a"), stored()]) {
    planned.push({ ...await hosts.download(backup, nas), path: nas });
  }
  for (const folder of planned) await hosts.moveIntoPlace(folder);
  expect(entriesOf(nas)).toEqual(["a"]);
});

test.each([false, true])("a folder returns with another one inside it, in both orders: %p", async (isInnerFirst) => {
  const inner = join(nas, "x/inner");
  const hosts = new HostFolders([nas, inner], undefined);
  await hosts.download(stored("new"), inner);
  expect(hosts.hasFiles(nas)).toBe(false);
  await hosts.download(stored("a", "x/b", "x/inner/old"), nas);
  for (const path of isInnerFirst ? [inner, nas] : [nas, inner]) await hosts.moveIntoPlace({ ...WHOLE, path });
  expect(entriesOf(nas)).toEqual(["a", "x", "x/b", "x/inner", "x/inner/new"]);
});

test("the next restore finishes an interrupted move", async () => {
  await new HostFolders([nas], undefined).download(stored("a", "b"), nas);
  renameSync(join(nas, ".restoring.here/files"), join(nas, ".restoring.here/moving"));
  renameSync(join(nas, ".restoring.here/moving/a"), join(nas, "a"));
  const hosts = new HostFolders([nas], undefined);
  expect(hosts.hasFiles(nas)).toBe(false);
  await hosts.moveIntoPlace({ ...await hosts.download(stored("a", "b"), nas), path: nas });
  expect(entriesOf(nas)).toEqual(["a", "b"]);
});

test("neither a file manager's notes nor the place keep a folder from being filled", () => {
  write(nas, [".DS_Store", "x/Thumbs.db", "x/place/states/1"]);
  expect(new HostFolders([nas], undefined, join(nas, "x/place")).hasFiles(nas)).toBe(false);
  expect(new HostFolders([nas], undefined, "s3://bucket/home").hasFiles(nas)).toBe(true);
});

test("a refused download goes away", async () => {
  const hosts = new HostFolders([nas], undefined);
  const { describe, download } = stored("a");
  await hosts.download({ describe, download: async (path) => ({ ...await download(path), isDamaged: true }) }, nas);
  await hosts.moveIntoPlace({ ...LOST, path: nas });
  expect(entriesOf(nas)).toEqual([]);
});

test.each([".restoring.here", ".restoring.here/files", ".restoring.here/moving"])(
  "a restore follows no link at %s",
  async (name) => {
    const other = join(root, "other");
    write(other, ["moving/key"]);
    mkdirSync(dirname(join(nas, name)), { recursive: true });
    symlinkSync(other, join(nas, name));
    const hosts = new HostFolders([nas], undefined);
    await hosts.moveIntoPlace({ ...await hosts.download(stored("a"), nas), path: nas });
    symlinkSync(other, join(nas, ".restoring.here"));
    await hosts.moveIntoPlace({ ...WHOLE, path: nas, isPresent: true });
    expect(entriesOf(other)).toEqual(["moving", "moving/key"]);
  },
);
