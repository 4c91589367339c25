import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { StagingFolder } from "./staging_folder.ts";

let folder: string;
eachInFolder((path) => void (folder = path));

/** Makes a folder with these files; returns its name. */
function make(name: string, ...files: string[]): string {
  mkdirSync(join(folder, name));
  for (const file of files) writeFileSync(join(folder, name, file), "");
  return name;
}

test("what interrupted backups to the same file have left is removed, and nothing else", async () => {
  make("a.new-aB3dE6", "backup", "state.db", "state.db-wal", "copy");
  make("a.new-aB3dE7", "lock", "backup");
  const others = [
    make("a.new-photos", "backup", "me.jpg"),
    make("a.new-aB3dE6x", "backup"),
    make("b.new-aB3dE6", "backup"),
  ];
  {
    await using partial = await StagingFolder.beside(join(folder, "a"));
    expect(readdirSync(folder).map((name) => join(folder, name))).toContain(partial.path);
    expect(readdirSync(folder)).toHaveLength(others.length + 1);
  }
  expect(readdirSync(folder).sort()).toEqual(others.sort());
});

test("a backup that goes on keeps its folder while another one to the same file begins", async () => {
  await using first = await StagingFolder.beside(join(folder, "a"));
  writeFileSync(join(first.path, "backup"), "");
  await using second = await StagingFolder.beside(join(folder, "a"));
  expect(readdirSync(folder).map((name) => join(folder, name)).sort()).toEqual([first.path, second.path].sort());
  expect(readdirSync(first.path).sort()).toEqual(["backup", "lock"]);
});
