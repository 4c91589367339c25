/** Each row of the tables in docs/internals/threat-model.md has tests. security_rows.toml names them. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DAY, MINUTE } from "../../lib/base/mod.ts";
import { RENEW_NODE_AFTER_MS } from "../../lib/cluster/credentials/node_certificate_renewer.ts";
import { KEY_LIFETIME_MS } from "../../lib/cluster/gossip/keys/key_rotation_policy.ts";
import { AUTHORITY_LIFETIME_MS, NODE_LIFETIME_MS } from "../../lib/net/identity/authority.ts";
import { INSTANCE_LIFETIME_MS } from "../../lib/net/identity/mod.ts";

const ROOT = join(import.meta.dir, "../..");

function read(file: string): string {
  return readFileSync(join(ROOT, file), "utf8");
}

/** The rows below the header of each table, with the heading above them. A link counts as its text. */
function rowsOf(page: string): { heading: string; cells: string[] }[] {
  return page.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").split(/^#+ /m).flatMap((section) => {
    const heading = section.split("\n", 1)[0]!;
    const lines = (section.match(/(^\|.*\n)+/gm) ?? []).flatMap((table) => table.trim().split("\n").slice(2));
    return lines.map((line) => ({ heading, cells: line.split("|").slice(1, -1).map((cell) => cell.trim()) }));
  });
}

const ROWS = rowsOf(read("docs/internals/threat-model.md"));
const TESTS = Bun.TOML.parse(read("test/docs/security_rows.toml")) as Record<string, Record<string, string[]>>;
const ENTRIES = Object.entries(TESTS).flatMap(([heading, rows]) =>
  Object.entries(rows).map(([row, tests]) => ({ name: `${heading}: ${row}`, tests }))
);

test("each row has an entry with a test, and each entry has a row", () => {
  const tested = ENTRIES.filter(({ tests }) => tests.length > 0).map(({ name }) => name);
  expect(tested).toEqual(ROWS.map(({ heading, cells }) => `${heading}: ${cells[0]}`));
});

test("each test that an entry names exists", () => {
  const missing = ENTRIES.flatMap(({ tests }) => tests).filter((named) => {
    const [, file, title] = /^(\S+\.(?:test|story)\.ts): (.+)$/.exec(named) ?? [];
    const source = file === undefined ? "" : read(file);
    return !['"', "'", "`"].some((quote) => source.includes(`${quote}${title}${quote},`));
  });
  expect(missing).toEqual([]);
});

test("the keys last as long as their table says", () => {
  const lifetimes = ROWS.filter(({ heading }) => heading === "Keys").map(({ cells }) => [cells[0], cells[3]]);
  expect(Object.fromEntries(lifetimes)).toMatchObject({
    founder: `${Math.round(AUTHORITY_LIFETIME_MS / DAY / 365)} years, or until demoted`,
    node: `certificate: ${NODE_LIFETIME_MS / DAY} days, renewed by the agent after ${RENEW_NODE_AFTER_MS / DAY}`,
    instance: expect.stringContaining(`certificate: ${INSTANCE_LIFETIME_MS / MINUTE / 60} hour,`),
    gossip: "a day",
  });
  expect(KEY_LIFETIME_MS).toBe(DAY);
});
