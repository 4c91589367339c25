import { expect, test } from "bun:test";
import { symlinkSync } from "node:fs";
import { dirname } from "node:path";
import { dataDirectory } from "../host/home/mod.ts";
import { TestHome } from "../service/testing/mod.ts";
import { fileAdviser, writeAdvice } from "./file_advice.ts";

const APP = `/cell/packages/${"0".repeat(64)}/app`;

test.each([
  [`PermissionError: [Errno 13] Permission denied: 'app.ini'`, 'writable = ["app.ini"]'],
  [`fopen(${APP}/conf/a.php): Failed to open stream: Read-only file system in ${APP}/b.php on line 3`, '["conf/"]'],
  [`${APP}/run.sh: 2: cannot create ${APP}/state: Read-only file system`, 'writable = ["state"]'],
  [`attempt to write a readonly database in ${APP}/index.php:4`, 'writable = ["PATH"]'],
  ["open app.ini: no such file or directory", "app.ini belongs to another release"],
  ["EROFS: read-only file system, open '/etc/motd'", undefined],
  ["login: permission denied for ann", undefined],
])("the advice on %s", async (line, advice) => {
  await using _ = new TestHome();
  const workingFolder = dataDirectory("web");
  symlinkSync("../../packages/.shown/web/files/app.ini", `${workingFolder}/app.ini`);
  const notes: string[] = [];
  [line, line].forEach(fileAdviser({ filesFolder: APP, workingFolder }, (note) => notes.push(note)));
  expect(notes).toEqual(advice === undefined ? [] : [expect.stringContaining(advice)]);
});

test("the advice names the packed database that SQLite's error leaves out", async () => {
  await using place = new TestHome();
  const filesFolder = dirname(place.write("app/notes.txt", "SQLite"));
  place.write("app/repos/site.fossil", "SQLite format 3\0");
  symlinkSync(place.write("writable.db", "SQLite format 3\0"), `${filesFolder}/app.db`);
  expect(writeAdvice("attempt to write a readonly database", { filesFolder, workingFolder: dataDirectory("web") }))
    .toContain('writable = ["repos/site.fossil"]');
});
