import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { chmodSync, lutimesSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { inLongRun } from "../../../base/testing/mod.ts";
import { dataDirectory } from "../../../host/home/mod.ts";
import { buildPackage, linkFiles, openPackage } from "../../../package/mod.ts";
import { TestHome } from "../../../service/testing/mod.ts";
import { ServiceFiles } from "./service_files.ts";

const TAG = "Signature: 8a477f597d28d172789f06886806bc55\n# a cache\n";

function put(name: string, text = "x"): void {
  const path = join(dataDirectory("shop"), name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

const hasData = async (service: string): Promise<boolean> =>
  await new ServiceFiles(() => undefined, () => {}).find(service) !== null;

/** Builds the package of shop, with these lines below `[cell]`. */
async function packageWith(place: TestHome, lines: string): Promise<string> {
  place.write("p/cell.toml", `[cell]\n${lines}\n`);
  return (await buildPackage(place.write("p/shop.ts", "export const f = () => 1;"))).sha256;
}

test.each([
  [false, {}],
  [false, { ".cache/fonts/list": "x", "work/.cache/a": "x", ".bun/install/cache/@t@/a.pile": "x", ".draft-7": "x" }],
  [false, { "thumbs/CACHEDIR.TAG": TAG, "thumbs/small/a.png": "x" }],
  [true, { "thumbs/CACHEDIR.TAG": "Signature: none", "thumbs/a.png": "x" }],
  [true, { "thumbs/CACHEDIR.TAG": TAG, "notes.db": "" }],
  [false, { "CACHEDIR.TAG": TAG, "a.png": "x" }],
  [true, { ".cache": "a file" }],
  [true, { "app.log": "" }],
  [true, { ".config/deep/settings": "x" }],
])("data: %p for %j", async (expected, files) => {
  await using _ = new TestHome();
  expect(await hasData("shop")).toBe(false);
  mkdirSync(join(dataDirectory("shop"), "empty"));
  for (const [name, text] of Object.entries(files)) put(name, text);
  expect(await hasData("shop")).toBe(expected);
});

inLongRun(
  "very many folders are no data, a look does not read them again, and a search finds a file in the last",
  async () => {
    await using _ = new TestHome();
    const root = dataDirectory("shop");
    for (let count = 0; count < 3000; count++) mkdirSync(join(root, String(count)));
    const files = new ServiceFiles(() => undefined, () => {});
    expect(await files.find("shop")).toBeNull();
    {
      using listing = spyOn(fs, "readdirSync");
      expect(files.hasData("shop")).toBe(false);
      expect(listing).not.toHaveBeenCalled();
    }
    put("2999/notes");
    expect(await files.find("shop")).toBe("2999/notes");
  },
);

test("disposable files and unchanged copies of packed files are no data, also after the service has left", async () => {
  await using place = new TestHome();
  place.write("p/state/settings", "packed");
  let sha256: string | undefined = await packageWith(place, 'writable = ["state/"]\ndisposable = ["thumbs/", "*.tmp"]');
  using _ = await linkFiles(await openPackage(sha256), () => expect.unreachable());
  for (const name of ["thumbs/a.png", "index.tmp", "index.tmp-wal"]) put(name);
  const files = new ServiceFiles(() => sha256, () => {});
  expect(await files.find("shop")).toBeNull();
  sha256 = undefined;
  expect([await files.find("shop"), await hasData("shop")]).toEqual([null, false]);
  put("state/settings", "edited");
  expect(await files.find("shop")).toBe("state/settings");
  expect(await files.find("shop", ["thumbs/", "*.tmp", "settings"])).toBeNull();
});

test("a service may have files on a disk that is missing", async () => {
  await using _ = new TestHome();
  const data = dataDirectory();
  symlinkSync(join(data, "usb"), join(data, "linked"));
  mkdirSync(join(data, "../mounts"));
  writeFileSync(join(data, "../mounts/mounted"), "data");
  expect(await Promise.all(["linked", "mounted", "other"].map(hasData))).toEqual([true, true, false]);
});

test("a pipe in the place of a tag does not block the agent", async () => {
  await using _ = new TestHome();
  put("notes.db");
  const tag = join(dataDirectory("shop"), "CACHEDIR.TAG");
  Bun.spawnSync(["mkfifo", tag]);
  // A search that waits for a writer gets a valid tag.
  await using _writer = Bun.spawn(["sh", "-c", 'sleep 1; printf %s "$0" > "$1"', TAG, tag]);
  expect(await hasData("shop")).toBe(true);
});

inLongRun("a packed file is data only when the service has changed it, and a link of the service is data", async () => {
  await using place = new TestHome();
  place.write("p/views/a.html", "packed");
  place.write("p/cell.toml", '[cell]\nfiles = ["views"]\n');
  const opened = await openPackage((await buildPackage(place.write("p/shop.ts", "export const f = () => 1;"))).sha256);
  using _ = await linkFiles(opened, () => expect.unreachable());
  const link = join(dataDirectory("shop"), "views/a.html");
  expect(await hasData("shop")).toBe(false);
  lutimesSync(link, 1, 1);
  expect(await hasData("shop")).toBe(false);
  chmodSync(link, 0o600);
  writeFileSync(link, "changed");
  expect(await hasData("shop")).toBe(true);
  rmSync(link);
  writeFileSync(link, "replaced");
  expect(await hasData("shop")).toBe(true);
  rmSync(link);
  symlinkSync(place.write("elsewhere.db", ""), link);
  expect(await hasData("shop")).toBe(true);
});

test("the first file is noticed without a look, also in a folder that is new", async () => {
  await using place = new TestHome();
  const sha256 = await packageWith(place, "");
  const root = dataDirectory("shop");
  let change = Promise.withResolvers<string>();
  const files = new ServiceFiles(() => sha256, (service) => change.resolve(service));
  expect(await files.find("shop")).toBeNull();
  change = Promise.withResolvers<string>();
  mkdirSync(join(root, "db"));
  await new Promise(setImmediate);
  put("db/notes");
  expect(await change.promise).toBe("shop");
  expect(files.hasData("shop")).toBe(true);
  rmSync(join(root, "db/notes"));
  expect(await files.find("shop")).toBeNull();
});
