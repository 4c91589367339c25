import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { chmodSync, lutimesSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { inLongRun } from "../../../base/testing/mod.ts";
import { dataDirectory } from "../../../host/home/mod.ts";
import { buildPackage, linkFiles, openPackage } from "../../../package/mod.ts";
import { TestHome } from "../../../service/testing/mod.ts";
import { FirstFileWatcher } from "./first_file_watcher.ts";
import { FOLDERS_MAX, hasData } from "./service_files.ts";

const TAG = "Signature: 8a477f597d28d172789f06886806bc55\n# a cache\n";

function put(name: string, text = "x"): void {
  const path = join(dataDirectory("shop"), name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

test.each([
  [false, {}],
  [false, { ".cache/fonts/list": "x", "work/.cache/a": "x", ".bun/install/cache/@t@/a.pile": "x", ".draft-7": "x" }],
  [false, { "thumbs/CACHEDIR.TAG": TAG, "thumbs/small/a.png": "x" }],
  [true, { "thumbs/CACHEDIR.TAG": "Signature: none", "thumbs/a.png": "x" }],
  [true, { "thumbs/CACHEDIR.TAG": TAG, "notes.db": "" }],
  [true, { ".cache": "a file" }],
  [true, { ".config/deep/settings": "x" }],
])("data: %p for %j", async (expected, files) => {
  await using _ = new TestHome();
  expect(hasData("shop")).toBe(false);
  mkdirSync(join(dataDirectory("shop"), "empty"));
  for (const [name, text] of Object.entries(files)) put(name, text);
  expect(hasData("shop")).toBe(expected);
});

test("the search ends in a tree of very many folders, which counts as data", async () => {
  await using _ = new TestHome();
  for (let count = 0; count < FOLDERS_MAX; count++) mkdirSync(join(dataDirectory("shop"), String(count)));
  let folders = 0;
  expect(hasData("shop", () => folders++)).toBe(true);
  expect(folders).toBe(FOLDERS_MAX);
});

test("a service may have files on a disk that is missing", async () => {
  await using _ = new TestHome();
  const data = dataDirectory();
  symlinkSync(join(data, "usb"), join(data, "linked"));
  mkdirSync(join(data, "../mounts"));
  writeFileSync(join(data, "../mounts/mounted"), "data");
  expect(["linked", "mounted", "other"].map((service) => hasData(service))).toEqual([true, true, false]);
});

test("a tag that becomes a pipe after its folder was listed does not block the agent", async () => {
  await using _ = new TestHome();
  put("notes.db");
  put("CACHEDIR.TAG");
  const tag = join(dataDirectory("shop"), "CACHEDIR.TAG");
  const listed = fs.readdirSync(dirname(tag), { withFileTypes: true });
  rmSync(tag);
  Bun.spawnSync(["mkfifo", tag]);
  // A search that waits for a writer gets a valid tag.
  await using _writer = Bun.spawn(["sh", "-c", 'sleep 1; printf %s "$0" > "$1"', TAG, tag]);
  using _listing = spyOn(fs, "readdirSync").mockReturnValueOnce(listed as never);
  expect(hasData("shop")).toBe(true);
});

inLongRun("a packed file is data only when the service has changed it, and a link of the service is data", async () => {
  await using place = new TestHome();
  place.write("p/views/a.html", "packed");
  place.write("p/cell.toml", '[cell]\nfiles = ["views"]\n');
  const opened = await openPackage((await buildPackage(place.write("p/shop.ts", "export const f = () => 1;"))).sha256);
  using _ = await linkFiles(opened, () => expect.unreachable());
  const link = join(dataDirectory("shop"), "views/a.html");
  expect(hasData("shop")).toBe(false);
  lutimesSync(link, 1, 1);
  expect(hasData("shop")).toBe(false);
  chmodSync(link, 0o600);
  writeFileSync(link, "changed");
  expect(hasData("shop")).toBe(true);
  rmSync(link);
  writeFileSync(link, "replaced");
  expect(hasData("shop")).toBe(true);
  rmSync(link);
  symlinkSync(place.write("elsewhere.db", ""), link);
  expect(hasData("shop")).toBe(true);
});

test("the first file is noticed at once, also in a folder that is new", async () => {
  await using _ = new TestHome();
  const folder = join(dataDirectory("shop"), "db");
  let change = Promise.withResolvers<string>();
  const watcher = new FirstFileWatcher((service) => change.resolve(service));
  expect(watcher.hasData("shop")).toBe(false);
  mkdirSync(folder);
  expect(await change.promise).toBe("shop");
  change = Promise.withResolvers<string>();
  expect(watcher.hasData("shop")).toBe(false);
  put("db/notes");
  await change.promise;
  expect(watcher.hasData("shop")).toBe(true);
});
