import { expect, test } from "bun:test";
import { appendFileSync, readdirSync, readFileSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { dataDirectory } from "../../host/home/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { buildPackage, linkFiles, openPackage, type Package, prepareView, serviceFiles } from "../mod.ts";
import type { LinkedFiles } from "./link_files.ts";

test("what a service writes beside a shown file stays when a release shows none", async () => {
  await using place = new TestHome();
  const file = place.write("p/shop.ts", "export const f = () => 1;");
  for (const name of ["data/seed.json", "views/mail/a.html"]) place.write(`p/${name}`, name);
  const show = async (files: string[]): Promise<void> => {
    place.write("p/cell.toml", `[cell]\nfiles = ${JSON.stringify(files)}\n`);
    const opened = await openPackage((await buildPackage(file)).sha256);
    using _ = await linkFiles(opened, () => expect.unreachable());
  };
  const folder = dataDirectory("shop");
  await show(["data/seed.json", "views"]);
  expect(readFileSync(join(folder, "views/mail/a.html"), "utf8")).toBe("views/mail/a.html");
  writeFileSync(join(folder, "data/orders.db"), "");
  await show([]);
  expect(readdirSync(folder, { recursive: true }).sort()).toEqual([".releases.here", "data", "data/orders.db"]);
});

/** Builds a program from exactly these files. */
async function build(place: TestHome, files: Record<string, string>, settings = ""): ReturnType<typeof buildPackage> {
  rmSync(dirname(place.write("web/cell.toml", "")), { recursive: true });
  for (const [name, text] of Object.entries(files)) place.write(`web/${name}`, text);
  return await buildPackage(dirname(place.write("web/cell.toml", `[cell]\ncommand = ["true"]\n${settings}`)));
}

/** Starts a release as its worker does. A symlink stands in for the mount of its view, which `enter` makes again. */
async function start(...args: Parameters<typeof build>): Promise<LinkedFiles & { opened: Package; enter(): void }> {
  const opened = await openPackage((await build(...args)).sha256);
  const { source, target } = prepareView("web", opened.sha256);
  const enter = (): void => (rmSync(target, { recursive: true }), symlinkSync(source, target));
  enter();
  return { ...(await linkFiles(opened, () => expect.unreachable()))!, opened, enter };
}

const at = (name: string): string => join(dataDirectory("web"), name);
const read = (...names: string[]): (string | undefined)[] => names.map((name) => textIfReadable(at(name)));

test("two releases read their own files, wherever those lie in their packages", async () => {
  await using place = new TestHome();
  using old = await start(place, { "up/a": "1", gone: "1", x: "1", "y/z": "1" });
  const names = ["up/a", "gone", "x", "y/z", "added", "x/z", "y"];
  const ofOld = ["1", "1", "1", "1", undefined, undefined, undefined];
  {
    using _ = await start(place, { "up/a": "2", "up/.gitkeep": "", added: "2", "x/z": "2", y: "2" });
    expect(read(...names)).toEqual(["2", undefined, undefined, undefined, "2", "2", "2"]);
    old.enter();
    await old.review();
    expect(read(...names)).toEqual(ofOld);
    expect(readdirSync(at("."))).toContain("added");
  }
  await old.review();
  expect(read(...names)).toEqual(ofOld);
  expect(readdirSync(at("."))).not.toContain("added");
  expect(readlinkSync(at("gone"))).toBe("../../packages/.shown/web/files/gone");
});

test("writable paths are filled once, and then belong to the service", async () => {
  await using place = new TestHome();
  const setting = 'writable = ["conf/", "./app.ini", "cache/"]';
  const filesOf = (text: string) => ({ main: text, "conf/a.php": text, "conf/b": text, "app.ini": text });
  using _packed = await start(place, filesOf("0"));
  using first = await start(place, filesOf("1"), setting);
  expect(readFileSync(join(first.opened.path, "manifest.json"), "utf8")).toContain('"format": 8');
  for (const name of ["app.ini", "cache/x"]) appendFileSync(join(serviceFiles(first.opened).folder, name), "+");
  rmSync(at("conf/b"));
  using _second = await start(place, { ...filesOf("2"), "conf/c": "2" }, setting);
  expect(read("main", "conf/a.php", "app.ini", "cache/x", "conf/b", "conf/c"))
    .toEqual(["2", "1", "1+", "+", undefined, undefined]);
});

test("the untouched copy of a refused release gives way to the packed file", async () => {
  await using place = new TestHome();
  using old = await start(place, { main: "", "app.ini": "1" });
  (await start(place, { main: "", "app.ini": "2" }, 'writable = ["app.ini"]'))[Symbol.dispose]();
  old.enter();
  await old.review();
  expect(read("app.ini")).toEqual(["1"]);
  using _ = await start(place, { main: "", "app.ini": "3" }, 'writable = ["app.ini"]');
  expect(read("app.ini")).toEqual(["3"]);
});

test.each(["../x", "/x", ".", "", "*.ini", "main/", "main/x", "node_modules/x"])(
  "writable refuses %p",
  async (name) => {
    await using place = new TestHome();
    await expect(build(place, { main: "" }, `writable = ["${name}"]`)).rejects.toThrow("writable");
  },
);

test.each([
  ["index.php", 'new PDO("sqlite:" . __DIR__ . "/app.db")', "app.db"],
  ["public/a.php", "__DIR__.'/../db/app.sqlite'", "db/app.sqlite"],
  ["public/a.php", "dirname(__DIR__) . '/app.db'", "app.db"],
  ["src/a.js", "open(`${__dirname}/my.app.db`)", "src/my.app.db"],
])("a database that %s names as %s gets a warning until it is writable", async (file, code, name) => {
  await using place = new TestHome();
  const setting = `writable = ["${name}"]`;
  expect((await build(place, { [file]: code })).warnings).toEqual([expect.stringContaining(setting)]);
  expect((await build(place, { [file]: code }, setting)).warnings).toEqual([]);
});
