/** Holds the `since` of each method between agents, kind of record and type of extension against the releases' sources. */
import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CELL_VERSIONS, type CellVersion, MINUTE } from "../../../lib/base/mod.ts";
import { PEER_METHODS } from "../../../lib/cluster/peer_api/peer_methods.ts";
import { RECORD_KINDS } from "../../../lib/fleet/core/record_types.ts";
import { ROOT } from "../../architecture/import_graph.ts";
import { unpackRelease, whyNoReleasedBinary } from "./released_binary.ts";

/** Each release, with its files that have `PEER_SCHEMA` and the types of records. */
const RELEASES = [
  ["0.1.0", "fdf4ef19", "lib/cluster/peer_schema.ts", "lib/fleet/core/fleet_records.ts"],
  ["0.2.0", "cfcee229", "lib/cluster/peer_api/peer_schema.ts", "lib/cluster/fleet/core/record_types.ts"],
  ["0.3.0", "86dc0e4e", "lib/cluster/peer_api/peer_schema.ts", "lib/cluster/fleet/core/record_types.ts"],
  ["0.4.0", "42dcd9bb9", "lib/cluster/peer_api/peer_schema.ts", "lib/fleet/core/record_types.ts"],
] as const;

type Table = Record<string, { readonly since?: string | undefined }>;

function namesIn(version: CellVersion, table: Table): string[] {
  const versions: readonly unknown[] = CELL_VERSIONS.slice(0, CELL_VERSIONS.indexOf(version) + 1);
  return Object.keys(table).filter((name) => versions.includes(table[name]!.since)).sort();
}

/** Each feature declares its own type of extension, so this searches the sources for them. */
function extensionTypesIn(root: string): Table {
  const paths = [...new Bun.Glob("lib/**/*.ts").scanSync(root)].filter((path) => !/\.(test|story)\.ts$/.test(path));
  const text = paths.map((path) => readFileSync(join(root, path), "utf8")).join("");
  return Object.fromEntries([...text.matchAll(/: ExtensionType = \{[^}]*\}/g)].map(([fields]) => [
    /name: "(.+?)"/.exec(fields)![1],
    { since: /since: "(.+?)"/.exec(fields)?.[1] },
  ]));
}

function recordKindsIn(path: string): string[] {
  const fields = readFileSync(path, "utf8").match(/(?<=readonly kind: )".*"/g)!;
  return fields.flatMap((union) => union.replaceAll('"', "").split(" | ")).sort();
}

for (const [version, commit, schemaPath, recordsPath] of RELEASES) {
  const title = `${version} has exactly the methods, record kinds and extension types that say so`;
  test.skipIf(whyNoReleasedBinary(commit) !== undefined)(title, async () => {
    const folder = mkdtempSync(join(tmpdir(), "released-"));
    try {
      unpackRelease(commit, folder);
      const { PEER_SCHEMA } = await import(join(folder, schemaPath));
      expect(namesIn(version, PEER_METHODS)).toEqual(Object.keys(PEER_SCHEMA.methods).sort());
      expect(namesIn(version, RECORD_KINDS)).toEqual(recordKindsIn(join(folder, recordsPath)));
      expect(namesIn(version, extensionTypesIn(ROOT))).toEqual(Object.keys(extensionTypesIn(folder)).sort());
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }, MINUTE);
}
