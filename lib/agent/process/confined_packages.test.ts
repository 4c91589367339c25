import { expect, test } from "bun:test";
import { conditionFor } from "../../base/mod.ts";
import { conditionsOfPackage, type PackageManifest } from "../../package/mod.ts";
import { assertConfinable } from "./confined_packages.ts";

const PLAIN: PackageManifest = {
  format: 1,
  service: "web",
  entry: "web.ts",
  species: "1".repeat(16),
  defaultClass: false,
  origins: {},
  remoteImports: {},
  imports: {},
  files: {},
};
const IMAGE = { "cell.image": "nginx" };
const IN_BUCKET = { "cell.data": true, "cell.data.backup": "s3://bucket/web" };

test("only a node that knows confinement is a candidate for a confined release", () => {
  expect(conditionsOfPackage(PLAIN)).not.toContain(conditionFor("0.5.0"));
  expect(conditionsOfPackage({ ...PLAIN, isConfined: true })).toContain(conditionFor("0.5.0"));
});

test.each<[Partial<PackageManifest>, string]>([
  [{ settings: { ...IMAGE, "cell.mounts": { "/photos": "{host:/srv/photos}" } } }, "a folder or device"],
  [{ settings: { ...IMAGE, "cell.devices": ["/dev/dri"] } }, "a folder or device"],
  [{ settings: { "cell.data": true, "cell.data.backup": "/srv/backup" } }, "a backup of its own"],
  [{ settings: IN_BUCKET }, "a backup of its own"],
  [{ settings: IN_BUCKET, generatedSecrets: ["STRIPE_KEY"] }, "a backup of its own"],
  [{ isPublic: true }, "public = true"],
  [{ app: { name: "cell-stage", prefixed: [] } }, "Cell's own keys"],
])("a confined package cannot have %j", (fields, why) => {
  expect(() => assertConfinable({ ...PLAIN, format: 3, ...fields })).toThrow(why);
});

test("a confined package may have an image, and data", () => {
  const settings = { ...IMAGE, "cell.data": true };
  expect(() => assertConfinable({ ...PLAIN, format: 3, settings })).not.toThrow();
});
