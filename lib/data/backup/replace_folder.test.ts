import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { MIB } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { FullDisk } from "../../package/testing/full_disk.ts";
import { finishReplacement, replaceFolder } from "./replace_folder.ts";

const STAYING = { ".copy.here": "id", "sub/a.log": "excluded" };
const OLD = { "db": "old", "sub/gone": "old", "kind/b.log": "in the way", "c.log": "in the way" };
const NEW = { "db": "new", "sub/new": "new", "kind": "new", "c.log": "new" };
let root: string;
eachInFolder((folder) => root = folder);

function make(files: Record<string, string>): string {
  const folder = fs.mkdtempSync(join(root, "folder-"));
  for (const [path, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(folder, path)), { recursive: true });
    fs.writeFileSync(join(folder, path), text);
  }
  return folder;
}

function read(cwd: string): Record<string, string> {
  const paths = [...new Bun.Glob("**").scanSync({ cwd, dot: true })];
  return Object.fromEntries(paths.map((path) => [path, fs.readFileSync(join(cwd, path), "utf8")]));
}

test.each(["renameSync", "rmSync"] as const)("a replacement that stops at any %s is all or nothing", async (call) => {
  const original = fs[call] as (...args: unknown[]) => void;
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const folders = { folder: make({ ...STAYING, ...OLD }), metaFolder: make({}) };
    let left = steps;
    const spy = spyOn(fs, call).mockImplementation((...args: unknown[]) => {
      if (left-- <= 0) throw new Error("stopped");
      original(...args);
    });
    isDone = await replaceFolder(folders, make(NEW), ["*.log"]).then(() => true, () => left >= 0);
    spy.mockRestore();
    finishReplacement(folders);
    const isNew = isDone || read(folders.folder)["db"] === "new";
    expect(read(folders.folder)).toEqual({ ...STAYING, ...isNew ? NEW : OLD });
    const kept = fs.readdirSync(folders.metaFolder).find((name) => name.startsWith("replaced-"));
    if (isNew) expect(read(join(folders.metaFolder, kept!))).toEqual(OLD);
    else expect(kept).toBeUndefined();
    if (isDone) expect(steps).toBeGreaterThan(5);
  }
});

test("read-only and unreadable folders do not stop a replacement", async () => {
  const folders = { folder: make(OLD), metaFolder: make({}) };
  fs.chmodSync(join(folders.folder, "sub"), 0o555);
  fs.mkdirSync(join(folders.folder, "lost+found"), 0);
  const kept = join((await replaceFolder(folders, make(NEW), []))!, "sub");
  expect(fs.statSync(kept).mode & 0o777).toBe(0o555);
  fs.chmodSync(kept, 0o700);
  // Root can read it, and has replaced it like any other.
  if (process.getuid?.() !== 0) fs.rmdirSync(join(folders.folder, "lost+found"));
  expect(read(folders.folder)).toEqual(NEW);
});

test("a disk that is mounted inside the folder stops a replacement before any change, unless it is excluded", async () => {
  const folders = { folder: make({ db: "old" }), metaFolder: make({}) };
  using disk = FullDisk.at(join(folders.folder, "sub/usb"), 1 * MIB);
  // Only root can mount one.
  if (disk === undefined) return;
  fs.writeFileSync(join(folders.folder, "sub/usb/photo"), "old");
  await expect(replaceFolder(folders, make(NEW), [])).rejects.toThrow("another disk is mounted at sub/usb");
  finishReplacement(folders);
  expect(read(folders.folder)).toEqual({ "db": "old", "sub/usb/photo": "old" });
  await replaceFolder(folders, make(NEW), ["usb/"]);
  expect(read(folders.folder)).toEqual({ ...NEW, "sub/usb/photo": "old" });
});
