import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import * as promises from "node:fs/promises";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { tryLeaseShared } from "../../host/sys/file_events/mod.ts";
import type { Change } from "./change.ts";
import { PLAIN_BLOCK_BYTES } from "./file_table.ts";
import { FolderWriter } from "./folder_writer.ts";

const SHORTEN: Change = { kind: "file", path: "a", size: 2, mode: 0o600, blockBytes: PLAIN_BLOCK_BYTES, modifiedMs: 0 };

let folder: string;
eachInFolder((path) => {
  folder = path;
  fs.writeFileSync(join(folder, "a"), "long");
});

function texts(): Record<string, string> {
  return Object.fromEntries(fs.readdirSync(folder).map((name) => [name, fs.readFileSync(join(folder, name), "utf8")]));
}

test.skipIf(process.platform !== "linux")("the event loop runs while a change waits for a file lease", async () => {
  using writer = new FolderWriter(folder);
  const fd = fs.openSync(join(folder, "a"), "r");
  expect(tryLeaseShared(fd)).toBe(true);
  setImmediate(() => fs.closeSync(fd));
  await writer.apply(SHORTEN);
  expect(texts()).toEqual({ a: "lo" });
});

test("a changed hard link is copied off the event loop", async () => {
  using writer = new FolderWriter(folder);
  using copy = spyOn(promises, "copyFile");
  fs.linkSync(join(folder, "a"), join(folder, "b"));
  await writer.apply(SHORTEN);
  expect(texts()).toEqual({ a: "lo", b: "long" });
  expect(copy).toHaveBeenCalledTimes(1);
});

test.each(["rename", "hardlink"] as const)("a %s to another disk is copied off the event loop", async (kind) => {
  using writer = new FolderWriter(folder);
  using copy = spyOn(promises, "copyFile");
  using _otherDisk = spyOn(fs, kind === "rename" ? "renameSync" : "linkSync").mockImplementation(() => {
    throw Object.assign(new Error("another disk"), { code: "EXDEV" });
  });
  await writer.apply({ kind, path: "b", from: "a" });
  expect(texts()).toEqual(kind === "rename" ? { b: "long" } : { a: "long", b: "long" });
  expect(copy).toHaveBeenCalledTimes(1);
});
