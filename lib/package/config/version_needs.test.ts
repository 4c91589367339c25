import { expect, test } from "bun:test";
import { CELL_VERSIONS, isNodeFeature } from "../../base/mod.ts";
import { type CellKey, rowsOf } from "../../host/toml/mod.ts";
import packageJson from "../../../package.json" with { type: "json" };
import { manifestText, type PackageManifest } from "../format/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { conditionsOfPackage } from "./machine_needs.ts";
import { parseServiceConfig } from "./service_config.ts";
import { versionNeeds } from "./version_needs.ts";

function manifestOf(toml: string, more: Partial<PackageManifest> = {}): PackageManifest {
  const { settings = {} } = parseServiceConfig("cell.toml", toml);
  const code = { entry: "web.ts", species: "", defaultClass: false, origins: {}, remoteImports: {}, imports: {} };
  return { format: 1, service: "web", ...code, settings, files: {}, ...more };
}

function formatOf(manifest: PackageManifest): number {
  return JSON.parse(manifestText(manifest, conditionsOfPackage(manifest))).format;
}

test.each([
  ['[cell]\nstart_timeout = "1m"', 1],
  ["[cell.data]", 4],
  ['[cell.data]\nwal = true\nfailover = "automatic"\nstay_up = false\nopen_files = "False"', 4],
  ['[cell]\nbefore_release = ["true"]\n[cell.data]', 7],
  ["[cell.http]\nsticky = false", 1],
  ['[cell.http]\nsticky = "TRUE"', 8],
  ["[cell.http]\nredirect_from = []", 8],
  ['[cell.http]\npassword = "PASSWORD"', 8],
  ["[cell.ports]", 8],
  ["[cell.data]\nwal = false", 8],
  ['[cell.data]\nfailover = " Manual"', 8],
  ["[cell.data]\nwal = false\nstay_up = true", 9],
])("%j has the format %d", (toml, format) => {
  expect(formatOf(manifestOf(toml))).toBe(format);
});

test("each version names the keys that need it", () => {
  const toml = '[cell.http]\npassword = "PASSWORD"\nsticky = true\n[cell.data]\nstay_up = true';
  expect(versionNeeds(manifestOf(toml, { app: { name: "shop", prefixed: ["web"] } }))).toEqual([
    { condition: "_format8=1", refusal: "runs a cell that is too old for password and sticky. Upgrade it" },
    {
      condition: "_format9=1",
      refusal:
        "runs a cell that is too old for stay_up. Upgrade it, or remove the line `stay_up = true` from cell.toml",
    },
  ]);
});

test("an older node is refused trust_fsync by name", () => {
  const toml = '[cell]\ncommand = ["db"]\n[cell.data]\nopen_files = true\ntrust_fsync = true';
  expect(versionNeeds(manifestOf(toml)).at(-1)!.refusal).toContain("too old for trust_fsync");
  expect(formatOf(manifestOf(toml))).toBe(9);
});

test("this version is the last of the list, and has a format", () => {
  expect<string>(CELL_VERSIONS.at(-1)!).toBe(packageJson.version);
  expect(isNodeFeature(packageJson.version)).toBe(true);
});

test("a key that needs a version's format is among the settings of a manifest, where the guard finds it", () => {
  const { settings: _1, program: _2, http: _3, image: _4, data: _5, health: _6, ...elsewhere } = CELL_KEYS;
  const unguarded = rowsOf<CellKey>(elsewhere).filter(({ since }) =>
    (typeof since === "string" ? [since] : Object.values(since)).some(isNodeFeature)
  );
  // The manifest has a field of its own for this key.
  expect(unguarded.map(({ path }) => path)).toEqual(["cell.writable"]);
});

test.each<Partial<PackageManifest>>([
  { allow: ["*@*"] },
  { openImports: { "alice/exchange": `ed25519:${"a".repeat(64)}/exchange` } },
])("the open network needs the format of its version: %j", (fields) => {
  const manifest = manifestOf("", fields);
  expect(versionNeeds(manifest).map(({ condition }) => condition)).toEqual(["_format9=1"]);
  expect(formatOf(manifest)).toBeGreaterThan(8);
});

test("a command of a Python package needs a new node with python3, unless Cell 0.3.0 has packed it", () => {
  const withFiles = (...names: string[]): PackageManifest =>
    manifestOf('[cell]\ncommand = ["gunicorn"]', {
      format: 3,
      files: Object.fromEntries(["app/vendor/a.dist-info/METADATA", ...names].map((name) => [name, ""])),
      tree: { folder: "app", executables: ["app/vendor/bin/gunicorn"], links: {}, native: {}, shown: {}, options: {} },
    });
  const completed = withFiles("app/vendor/bin/cell-environment");
  expect(versionNeeds(completed)[0]?.condition).toBe("_format9=1");
  expect(conditionsOfPackage(completed).join()).toContain("python3");
  expect(versionNeeds(withFiles())).toEqual([]);
  expect(conditionsOfPackage(withFiles()).join()).toContain("gunicorn");
});

test("an older node is refused failover_after by name", () => {
  const manifest = manifestOf('[cell.data]\nfailover_after = "5s"');
  expect(versionNeeds(manifest).at(-1)!.refusal).toContain("too old for failover_after");
  expect(formatOf(manifest)).toBe(9);
});

test("a node of 0.4.0 gets no release with {port} in a variable", () => {
  const needs = versionNeeds(manifestOf('[cell]\ncommand = ["a"]', { hasTemplates: true, hasPortTemplate: true }));
  expect(needs.at(-1)!.condition).toBe("_format10=1");
});
