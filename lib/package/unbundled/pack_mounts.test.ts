import { expect, test } from "bun:test";
import { chmodSync, readFileSync, statSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { IMAGE_SUPPORT, machineLabels, unmetText } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import {
  buildPackage,
  type BuiltPackage,
  conditionsOfPackage,
  MANIFEST_FILE,
  openPackage,
  type Package,
} from "../mod.ts";

const FILES = ["app.py", ".env", "secret.txt", "conf/a.conf", "image/index.json", "empty/.env"];
const pinned = { digest: `sha256:${"a".repeat(64)}`, platforms: ["linux-arm64"] };

async function pack(place: TestHome, source: string): Promise<Package> {
  for (const name of FILES) place.write(`web/${name}`, name);
  place.write("web/.gitignore", "secret.txt\n.gitignore\nout");
  const settings = `mounts = { "/x" = "${source}" }\n${source === "." ? 'exclude = ["secret.txt", "out"]' : ""}`;
  const folder = dirname(place.write("web/cell.toml", `[cell]\nimage = "oci:image"\n${settings}`));
  symlinkSync(place.write("other.txt", ""), join(folder, "out"));
  const found = { pinned, defaults: { volumes: ["/data"], ports: [] }, path: join(folder, "image") };
  return await openPackage((await buildPackage(folder, { findImage: () => Promise.resolve(found) })).sha256);
}

test.each([
  [".", ["app/app.py", "app/conf/a.conf"]],
  ["conf", ["app/conf/a.conf"]],
  ["secret.txt", ["app/secret.txt"]],
])("the mount of %s packs %j", async (source, names) => {
  await using place = new TestHome();
  expect(Object.keys((await pack(place, source)).manifest.files)).toEqual([...names, "schema.json"]);
});

test.each([["absent", "there is no file"], ["out", "leads out of"], ["empty", "has no files"]])(
  "the mount of %s is refused",
  async (source, message) => {
    await using place = new TestHome();
    await expect(pack(place, source)).rejects.toThrow(message);
  },
);

test.each(["conf/b.conf", "conf"])("the mount of %s is refused while a password is missing", async (source) => {
  await using place = new TestHome();
  place.write("web/conf/b.conf", "auth_pass CELL_NEEDS_DB_HERE");
  await expect(pack(place, source)).rejects.toThrow("b.conf: replace CELL_NEEDS_DB_HERE with");
});

test("a package pins its image, and fits only the nodes that can run that", async () => {
  await using place = new TestHome();
  const { manifest, path } = await pack(place, "conf");
  const written = JSON.parse(readFileSync(join(path, MANIFEST_FILE), "utf8"));
  expect(written).toMatchObject({ format: 8, image: pinned, swap: "after", isSingle: true });
  const fitting = machineLabels("linux-arm64", []);
  const nodes = [fitting, machineLabels("linux-x64", []), machineLabels("linux-arm64", [IMAGE_SUPPORT])];
  expect(nodes.map((labels) => unmetText(conditionsOfPackage(manifest), labels))).toEqual([
    undefined,
    "is linux-x64, and the image is for linux-arm64",
    "cannot run images: cell doctor there says why",
  ]);
});

/** Builds the folder "site", whose `conf` is mounted. */
function build(place: TestHome, settings = ""): Promise<BuiltPackage> {
  const file = place.write("site/cell.toml", `[cell]\nimage = "web"\nmounts = { "/x" = "conf" }\n${settings}`);
  const found = { pinned, defaults: { volumes: [], ports: [] } };
  return buildPackage(dirname(file), { findImage: () => Promise.resolve(found) });
}

test("ignored files of a mount stop the build until they are packed or excluded", async () => {
  await using place = new TestHome();
  for (const name of [".git/HEAD", "other.ini", "conf/main", "conf/users.ini", "conf/.env", "conf/keys/a"]) {
    place.write(`site/${name}`, "");
  }
  place.write("site/conf/keys/.b", "");
  place.write("site/.gitignore", "*.ini\nkeys/");
  await expect(build(place, "")).rejects.toThrow('files = ["conf/.env", "conf/keys", "conf/users.ini"]');
  await expect(build(place, 'files = ["conf/.env", "conf/keys", "conf/users.ini"]'))
    .rejects.toThrow('files = ["conf/keys/.b"]');
  await build(place, 'files = ["conf/.env"]\nexclude = ["conf/keys", "conf/*.ini"]');
  await expect(build(place, 'exclude = ["conf/main"]')).rejects.toThrow(/has no files.*conf\/users.ini/);
});

test("mounted files and folders keep their modes, and a later release changes none of them", async () => {
  await using place = new TestHome();
  const modes = { "a": 0o644, "b": 0o600, "c": 0o640, "run": 0o755, "own": 0o700, "sub/d": 0o444, "sub": 0o750 };
  const folder = dirname(place.write("site/conf/a", ""));
  for (const [name, mode] of Object.entries({ ...modes, ".": 0o755 })) {
    if (name !== "sub" && name !== ".") place.write(`site/conf/${name}`, name);
    chmodSync(join(folder, name), mode);
  }
  const open = async () => await openPackage((await build(place)).sha256);
  const stat = ({ path }: Package, name: string) => statSync(join(path, "app/conf", name));
  const modesOf = (one: Package) => Object.keys({ ...modes, ".": 0 }).map((name) => stat(one, name).mode & 0o7777);
  const first = await open();
  chmodSync(join(folder, "a"), 0o666);
  const second = await open();
  expect(modesOf(first)).toEqual([...Object.values(modes), 0o755]);
  expect(modesOf(second)).toEqual(modesOf(first).with(0, 0o666));
  expect(statSync(first.path).mode & 0o777).toBe(0o700);
  if (process.platform === "linux") expect([stat(first, "a").nlink, stat(first, "b").nlink]).toEqual([1, 2]);
});
