import { expect, test } from "bun:test";
import { chmodSync, existsSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { SCHEMA_FILE, TREE_FORMAT } from "../format/manifest.ts";
import { readArchive, storeArchive } from "./archive.ts";
import { latestPackage } from "./earlier_packages.ts";
import { type FileContent, sourceFile } from "./file_content.ts";
import { isLargeAndFresh, MANY_FILES, noteVerified, packageManifest } from "./open_package.ts";
import { forbidLinks, isStoredWhole, type StoredPackage } from "./package_draft.ts";
import { prunePackages, usePackage } from "./prune_packages.ts";
import { unshareFiles } from "./unshare_files.ts";
import { writePackage } from "./write_package.ts";

const PHOTO = "app/photo";
const onLinux = test.skipIf(process.platform !== "linux");

/** Stores a package with a photo and a page. */
function release(
  page: string | FileContent,
  { service = "web", executables = [], moreFiles = 0 }: {
    service?: string;
    executables?: string[];
    moreFiles?: number;
  } = {},
): StoredPackage {
  const tree = { entry: "app/page", options: {}, links: {}, executables, native: {}, shown: {} };
  const empty = { entry: "", species: "", defaultClass: false, origins: {}, remoteImports: {}, imports: {} };
  const files = new Map<string, FileContent>([[SCHEMA_FILE, Buffer.from("{}")], [PHOTO, Buffer.from("photo")]]);
  files.set("app/page", typeof page === "string" ? Buffer.from(page) : page);
  for (let index = 0; index < moreFiles; index++) files.set(`app/${index}`, Buffer.alloc(0));
  return writePackage({ format: TREE_FORMAT, service, tree, ...empty }, files);
}

function linksOfPhoto({ path }: StoredPackage): number {
  return statSync(join(path, PHOTO)).nlink;
}

function overwritePhoto({ path }: StoredPackage): void {
  chmodSync(join(path, PHOTO), 0o600);
  writeFileSync(join(path, PHOTO), "wrong");
}

onLinux("a service and its stages share a file, unless it is executable in only one release", async () => {
  await using _home = new TestHome();
  const sharing = [release("1"), release("2"), release("3", { service: "web--pr-1" })];
  const others = [release("4", { service: "shop" }), release("5", { executables: [PHOTO] })];
  expect([...sharing, ...others].map(linksOfPhoto)).toEqual([3, 3, 3, 1, 1]);
  expect([await latestPackage("shop"), await latestPackage("none")]).toEqual([others[0]!.sha256, undefined]);
});

onLinux("a package that is sent whole shares its files too", async () => {
  await using _home = new TestHome();
  const first = release("1");
  const second = release("2");
  const archive = Buffer.concat(await Array.fromAsync(readArchive(second.sha256)));
  rmSync(second.path, { recursive: true });
  await storeArchive(second.sha256, new Blob([archive]).stream());
  expect(linksOfPhoto(first)).toBe(2);
});

test("a new package inherits no damage", async () => {
  await using _home = new TestHome();
  overwritePhoto(release("1"));
  expect(readFileSync(join(release("2").path, PHOTO), "utf8")).toBe("photo");
});

onLinux("a trusted base is hashed where it was written to, and everywhere after damage was found", async () => {
  await using _home = new TestHome();
  const base = release("1", { moreFiles: MANY_FILES });
  const next = release("2", { moreFiles: MANY_FILES });
  const changes = Buffer.concat(await Array.fromAsync(readArchive(next.sha256, packageManifest(base.sha256).files)));
  const store = (): Promise<StoredPackage> =>
    storeArchive(next.sha256, new Blob([changes]).stream(), base.sha256, { trustsBase: true });
  rmSync(next.path, { recursive: true });
  overwritePhoto(base);
  await expect(store()).rejects.toMatchObject({ code: "DATA_LOSS" });

  // A failing disk leaves no such trace.
  utimesSync(join(base.path, PHOTO), 0, 0);
  await store();
  expect([isLargeAndFresh(next.sha256), await isStoredWhole(next.sha256), isLargeAndFresh(next.sha256)])
    .toEqual([true, false, false]);
  await expect(store()).rejects.toMatchObject({ code: "DATA_LOSS" });
});

test("a write to an unshared package changes neither an earlier nor a later one", async () => {
  await using _home = new TestHome();
  const earlier = release("1");
  const running = release("2");
  await unshareFiles({ path: running.path, manifest: packageManifest(running.sha256) });
  const later = release("3");
  overwritePhoto(running);
  expect(await Promise.all([earlier, running, later].map(({ sha256 }) => isStoredWhole(sha256))))
    .toEqual([true, false, true]);
});

test("a package that forbids links during an upload shares no file with it", async () => {
  await using _home = new TestHome();
  const first = release("1");
  const second = release("2");
  const archive = await Array.fromAsync(readArchive(second.sha256));
  rmSync(second.path, { recursive: true });
  async function* upload(): AsyncGenerator<Uint8Array, void, void> {
    yield* archive;
    forbidLinks(first.path);
  }
  await storeArchive(second.sha256, upload());
  expect(linksOfPhoto(second)).toBe(1);
});

test("a recent verification hides no change that restores the file's time", async () => {
  await using _home = new TestHome();
  const stored = release("1");
  noteVerified(stored.path, Date.now());
  overwritePhoto(stored);
  utimesSync(join(stored.path, PHOTO), 0, 0);
  expect(await isStoredWhole(stored.sha256)).toBe(false);
});

onLinux("a source that changes while it is packed is stored under the hash of the copy", async () => {
  await using _home = new TestHome();
  const { sha256, path } = release(sourceFile("/proc/sys/kernel/random/uuid"));
  const hash = Bun.CryptoHasher.hash("sha256", readFileSync(join(path, "app/page")), "hex");
  expect(packageManifest(sha256).files["app/page"]).toBe(hash);
});

test("urgent pruning removes a forgotten release at once, but none that runs or awaits its deploy", async () => {
  await using _home = new TestHome();
  const forgotten = release("1");
  const running = release("2");
  const rebuilt = release("3");
  const fresh = release("4");
  await prunePackages(new Set([forgotten.sha256, running.sha256, rebuilt.sha256]));
  usePackage(running.path);
  utimesSync(rebuilt.path, new Date(), new Date(Date.now() + SECOND));
  expect(await prunePackages(new Set())).toEqual([]);
  expect(await prunePackages(new Set(), { isUrgent: true })).toEqual([forgotten.sha256]);
  expect(existsSync(join(fresh.path, PHOTO))).toBe(true);
});
