import { expect, test } from "bun:test";
import { rmSync, statSync, utimesSync } from "node:fs";
import { dirname, join } from "node:path";
import { SECOND } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { buildPackage, openPackage, type Package, shareView } from "../mod.ts";
import { unshareFiles } from "../store/unshare_files.ts";
import { viewedFiles } from "./release_view.ts";

async function build(place: TestHome, files: Record<string, string>): Promise<Package> {
  rmSync(dirname(place.write("web/cell.toml", "")), { recursive: true });
  for (const [name, text] of Object.entries(files)) place.write(`web/${name}`, text);
  const folder = dirname(place.write("web/cell.toml", '[cell]\ncommand = ["true"]'));
  return await openPackage((await buildPackage(folder)).sha256);
}

/** Switches to a release, and returns a file's time with the precision of HTTP. */
function lastModified({ sha256 }: Package, name = "page"): number {
  shareView("web", sha256);
  return Math.floor(statSync(join(viewedFiles("web"), name)).mtimeMs / SECOND);
}

test("a rollback gives a later time only to the files that it changes", async () => {
  await using place = new TestHome();
  const good = await build(place, { page: "good", logo: "logo" });
  utimesSync(join(good.path, "app/logo"), 1, 1);
  const ofBad = lastModified(await build(place, { page: "bad", logo: "logo" }));
  expect(lastModified(good)).toBeGreaterThan(ofBad);
  expect(lastModified(good, "logo")).toBe(1);
  await openPackage(good.sha256);
});

test("a second rollback does not bring back the old time of an equal file", async () => {
  await using place = new TestHome();
  const first = await build(place, { page: "good" });
  const second = await build(place, { page: "good", logo: "" });
  await unshareFiles(second);
  const ofBad = lastModified(await build(place, { page: "bad" }));
  shareView("web", second.sha256);
  expect(lastModified(first)).toBeGreaterThan(ofBad);
});

test("a file that returns is newer than it was before its removal", async () => {
  await using place = new TestHome();
  const good = await build(place, { page: "good" });
  const ofBad = lastModified(await build(place, { page: "bad" }));
  shareView("web", (await build(place, { logo: "" })).sha256);
  expect(lastModified(good)).toBeGreaterThan(ofBad);
});

test("a release replaces one whose package is gone", async () => {
  await using place = new TestHome();
  const good = await build(place, { page: "good" });
  const bad = await build(place, { page: "bad" });
  const ofBad = lastModified(bad);
  rmSync(bad.path, { recursive: true });
  expect(lastModified(good)).toBeGreaterThan(ofBad);
});
