/**
 * Gives each key of `cell.toml` to the newest release. A binary obeys the keys that its own parser takes, since it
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
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

/** The deploying command obeys these keys by itself, so no node learns of them. */
const COMMAND_KEYS = /^cell\.(?:source|exclude|build(?:_args|_context)?|secrets|aliases|networks|dependencies\..*)$/;

const VERSION = "0.4.0";

const ROWS = rowsOf<CellKey>(CELL_KEYS).filter(({ path }) => !COMMAND_KEYS.test(path));
const UNKNOWN_KEY = /there is no such key|expected a table without keys/;
const TOO_OLD = /error: .*(?:too old for|its format is \d)/s;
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

test.skipIf(whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  `${NEWEST_RELEASE} obeys or refuses each key`,
  async () => {
    await using cluster = TestCluster.ofHomes({ pi: { command: [await releasedBinary(NEWEST_RELEASE)] } });
    const node = cluster.nodes[0]!;
    await node.up();
    const found = await mapConcurrent(ROWS, 2, async ({ path }) => {
      return await parses(node, path) ? "obeyed" : await outcomeOf(node, path);
    });
    const expected = ROWS.map((row) => claimsToBeIn(row, VERSION) ? "obeyed" : "refused");
    const byKey = (outcomes: string[]): string[] => ROWS.map(({ path }, index) => `${path}: ${outcomes[index]}`);
    expect(byKey(found)).toEqual(byKey(expected));
  },
  BUILD_MS_MAX,
);
