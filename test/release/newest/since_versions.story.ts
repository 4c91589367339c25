/** Holds the `since` of each method between agents and type of extension against the newest release's sources. */
import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CELL_VERSIONS, type CellVersion, MINUTE } from "../../../lib/base/mod.ts";
import { PEER_METHODS } from "../../../lib/cluster/peer_api/peer_methods.ts";
import { ROOT } from "../../architecture/import_graph.ts";
import { NEWEST_RELEASE, unpackRelease, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

const VERSION = "0.4.0";

type Table = Record<string, { readonly since?: string | undefined; readonly from?: string }>;

function namesIn(version: CellVersion, table: Table): string[] {
  const versions: readonly unknown[] = CELL_VERSIONS.slice(0, CELL_VERSIONS.indexOf(version) + 1);
  return Object.keys(table).filter((name) => versions.includes(table[name]!.since ?? version)).sort();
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

const title = `${VERSION} has exactly the methods and extension types that say so`;
test.skipIf(whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(title, async () => {
  const folder = mkdtempSync(join(tmpdir(), "released-"));
  try {
    unpackRelease(NEWEST_RELEASE, folder);
    const { PEER_SCHEMA } = await import(join(folder, "lib/cluster/peer_api/peer_schema.ts"));
    // This version may have dropped a method that the release calls only on still older nodes.
    const methods = Object.keys(PEER_SCHEMA.methods).filter((name) => name in PEER_METHODS);
    expect(namesIn(VERSION, PEER_METHODS)).toEqual(methods.sort());
    expect(namesIn(VERSION, extensionTypesIn(ROOT))).toEqual(Object.keys(extensionTypesIn(folder)).sort());
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}, MINUTE);
