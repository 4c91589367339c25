import { Database } from "bun:sqlite";
import { describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { KEYS_FOLDER } from "../../host/home/mod.ts";
import { FileTable, scanFolder } from "../changes/mod.ts";
import { describeTree } from "../changes/testing/mod.ts";
import { ConfinedFolder } from "./confined_folder.ts";
import { PreparedCapture } from "./prepared_capture.ts";
import { CapturedFolder, TestCopy } from "./testing/captured_folder.ts";

const PATHS = ["old/a", "old/b", "old/c", "kept/d"];
const CHANGES: Record<string, (folder: string) => void> = {
  "a write of the same size": (folder) => fs.writeFileSync(`${folder}/old/a`, "new/a"),
  "a new mode": (folder) => fs.chmodSync(`${folder}/old/a`, 0o400),
  "a removal": (folder) => fs.rmSync(`${folder}/old/a`),
  "a hard link": (folder) => fs.linkSync(`${folder}/old/a`, `${folder}/link`),
  "a renamed folder": (folder) => fs.renameSync(`${folder}/old`, `${folder}/new`),
};

describe.if(process.platform === "linux").each(["before", "after"])("just %s a takeover", (time) => {
  test.each(Object.keys(CHANGES))("%s reaches a copy, and no unchanged file is opened", async (name) => {
    using former = new CapturedFolder();
    for (const path of PATHS) former.write(path);
    const next = former.newCopy(new FileTable());
    const other = former.newCopy(new FileTable());
    for (const copy of [next, other]) await copy.pull();
    using prepared = new PreparedCapture(next.path, next.reader.table, { exclude: () => [] });
    await prepared.list();
    if (time === "before") CHANGES[name]!(former.path);
    await next.pull();

    using opened = spyOn(ConfinedFolder.prototype, "at");
    using capture = await prepared.open(() => {});
    if (time === "after") CHANGES[name]!(next.path);
    const copy = new TestCopy(other.path, capture.reader(other.reader.table.clone()));
    await copy.pull();
    await capture.syncToDisk();
    expect(describeTree(copy.path)).toEqual(describeTree(next.path));
    expect(copy.reader.table.checksum).toBe((await scanFolder(next.path)).checksum);
    expect(opened.mock.calls.map(([path]) => path).filter((path) => path.startsWith("kept"))).toEqual([]);
  });
});

test.if(process.platform === "linux")("a takeover opens only those databases of keys that have a log", async () => {
  using former = new CapturedFolder();
  fs.mkdirSync(`${former.path}/${KEYS_FOLDER}`);
  for (const name of ["kept", "logged", "later"]) {
    using database = new Database(`${former.path}/${KEYS_FOLDER}/${name}`);
    database.run("PRAGMA journal_mode = WAL; CREATE TABLE notes (text)");
  }
  const [next, other] = [former.newCopy(new FileTable()), former.newCopy(new FileTable())];
  for (const copy of [next, other]) await copy.pull();
  using logged = new Database(`${next.path}/${KEYS_FOLDER}/logged`);
  logged.run("INSERT INTO notes VALUES ('logged')");
  using prepared = new PreparedCapture(next.path, next.reader.table, { exclude: () => [] });
  await prepared.list();

  using opened = spyOn(ConfinedFolder.prototype, "at");
  using capture = await prepared.open(() => {});
  const copy = new TestCopy(other.path, capture.reader(other.reader.table.clone()));
  await copy.pull();
  using later = new Database(`${next.path}/${KEYS_FOLDER}/later`);
  later.run("INSERT INTO notes VALUES ('later')");
  await copy.pull();
  await capture.syncToDisk();
  expect(opened.mock.calls.filter(([path]) => path.includes("kept"))).toEqual([]);
  for (const name of ["logged", "later"]) {
    using copied = new Database(`${copy.path}/${KEYS_FOLDER}/${name}`);
    expect(copied.query("SELECT text FROM notes").values()).toEqual([[name]]);
  }
});
