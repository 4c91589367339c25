import { expect, test } from "bun:test";
import { readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { IMAGE_SUPPORT, machineLabels, unmetText } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { buildPackage, conditionsOfPackage, MANIFEST_FILE, openPackage, type Package } from "../mod.ts";

const FILES = ["app.py", ".env", "secret.txt", "conf/a.conf", "image/index.json", "empty/.env"];
const pinned = { digest: `sha256:${"a".repeat(64)}`, platforms: ["linux-arm64"] };

async function pack(place: TestHome, source: string): Promise<Package> {
  for (const name of FILES) place.write(`web/${name}`, name);
  place.write("web/.gitignore", "secret.txt\n.gitignore\nout");
  const folder = dirname(place.write("web/cell.toml", `[cell]\nimage = "oci:image"\nmounts = { "/x" = "${source}" }`));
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
  const { _format8, ...older } = fitting;
  const nodes = [fitting, older, machineLabels("linux-x64", []), machineLabels("linux-arm64", [IMAGE_SUPPORT])];
  expect(nodes.map((labels) => unmetText(conditionsOfPackage(manifest), labels))).toEqual([
    undefined,
    "runs a cell that is too old for images",
    "is linux-x64, and the image is for linux-arm64",
    "cannot run images: cell doctor there says why",
  ]);
});
