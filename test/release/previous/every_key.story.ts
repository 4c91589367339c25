/**
 * Gives each key of `cell.toml` to each released binary. A binary obeys the keys that its own parser takes, since it
 * refuses all others. Each of those others is then packed by this version, and the released agent must not run it.
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { CELL_VERSIONS, type CellVersion, mapConcurrent } from "../../../lib/base/mod.ts";
import { type CellKey, parseValue, rowsOf, versionFor } from "../../../lib/host/toml/mod.ts";
import { writeLayout } from "../../../lib/image/testing/mod.ts";
import { CELL_KEYS } from "../../../lib/package/mod.ts";
import { BINARY, type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { KEY_SAMPLES } from "./key_samples.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

/** The deploying command obeys these keys by itself, so no node learns of them. */
const COMMAND_KEYS = /^cell\.(?:source|exclude|build|secrets|aliases|networks|dependencies\..*)$/;

/** Each release, with its version, and the keys that it ignores. Later releases let it, so scripts may rely on that. */
const RELEASES = [
  // It has no sandbox, so it gets no service at all.
  ["5e40779", undefined, undefined],
  ["fdf4ef19", "0.1.0", /^cell\.(?:start_timeout|drain_timeout)$/],
  ["cfcee229", "0.2.0", undefined],
  ["86dc0e4e", "0.3.0", undefined],
  ["42dcd9bb9", "0.4.0", undefined],
] as const;

const ROWS = rowsOf<CellKey>(CELL_KEYS).filter(({ path }) => !COMMAND_KEYS.test(path));
const UNKNOWN_KEY = /there is no such key|expected a table without keys/;
/** The first releases cannot store the secret that a password or a backup needs, so those deploys end even earlier. */
const TOO_OLD = /error: .*(?:too old for|too old to scale|its format is \d|has no method secrets|needs a key)/s;
const SOURCE = "export const backlog = (): number => 0;\nexport default { fetch: () => new Response() };";

function nameFor(path: string): string {
  return path.replace(/[._]/g, "-");
}

async function parses(node: ClusterNode, path: string): Promise<boolean> {
  const folder = `bare/${nameFor(path)}`;
  node.write(`${folder}/cell.toml`, `${path} = ${KEY_SAMPLES[path]![0]}`);
  return !UNKNOWN_KEY.test((await node.cell(["deploy", folder])).stderr);
}

/** Deploys a key with this version's command. Returns the whole output if the deploy fails for another reason. */
async function outcomeOf(node: ClusterNode, path: string): Promise<string> {
  const [value, companions = ""] = KEY_SAMPLES[path]!;
  const name = nameFor(path);
  node.write(`${name}/cell.toml`, `${path} = ${value}\n${companions}`);
  node.write(`${name}/index.ts`, SOURCE);
  node.write(`${name}/site/index.html`, "<p>down");
  node.write(`${name}/node_modules/library/package.json`, '{ "name": "library" }');
  writeLayout(join(node.folder, name, "image"), { layers: [[{ path: "program" }]], config: { Cmd: ["/program"] } });
  const { exit, stderr } = await node.cell(["deploy", name, "--observe", "0"], { command: [BINARY] });
  if (exit === 0) return "ignored";
  return TOO_OLD.test(stderr) ? "refused" : stderr;
}

function claimsToBeIn(row: CellKey, version: CellVersion): boolean {
  const value = parseValue(row.type, Object.values(Bun.TOML.parse(`value = ${KEY_SAMPLES[row.path]![0]}`))[0]);
  return CELL_VERSIONS.indexOf(versionFor(row, value)!) <= CELL_VERSIONS.indexOf(version);
}

test("each key has a sample", () => {
  expect(Object.keys(KEY_SAMPLES).sort()).toEqual(ROWS.map(({ path }) => path).sort());
});

for (const [commit, version, ignored] of RELEASES) {
  test.skipIf(whyNoReleasedBinary(commit) !== undefined)(`${commit} obeys or refuses each key`, async () => {
    await using cluster = TestCluster.ofHomes({ pi: { command: [await releasedBinary(commit)] } });
    const node = cluster.nodes[0]!;
    await node.up();
    const found = await mapConcurrent(ROWS, 2, async ({ path }) => {
      return await parses(node, path) ? "obeyed" : await outcomeOf(node, path);
    });
    const expected = ROWS.map((row, index) => {
      // The table does not tell the first commit from the second, which has the same version.
      const isKnown = version === undefined ? found[index] === "obeyed" : claimsToBeIn(row, version);
      if (isKnown) return "obeyed";
      return ignored?.test(row.path) ? "ignored" : "refused";
    });
    const byKey = (outcomes: string[]): string[] => ROWS.map(({ path }, index) => `${path}: ${outcomes[index]}`);
    expect(byKey(found)).toEqual(byKey(expected));
  }, BUILD_MS_MAX);
}
