import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { COMMANDS } from "../../cmd/cli/commands.ts";
import { ROLES } from "../../cmd/roles.ts";
import { readNodeFile } from "../../lib/host/home/mod.ts";

const ROOT = join(import.meta.dir, "../..");
const GUIDE = ["cluster/nodes", "cluster/membership", "cluster/network"]
  .map((page) => readFileSync(join(ROOT, `docs/${page}.md`), "utf8")).join("\n");

/** What node.toml says with this text. */
function settingsOf(text: string) {
  const folder = mkdtempSync(join(tmpdir(), "cell-test-guide-"));
  try {
    writeFileSync(join(folder, "node.toml"), text);
    return readNodeFile(join(folder, "node.toml"))!;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

test("the node.toml that the guide shows means what it says", () => {
  const [, text = ""] = /```toml\n([\s\S]*?)```/.exec(GUIDE) ?? [];
  expect(settingsOf(text)).toMatchObject({
    id: "vps",
    region: "fsn",
    network: {
      addresses: ["203.0.113.7"],
      port: 9043,
      gossipPort: 9044,
      instancePorts: { first: 20_000, last: 20_999 },
      preset: "wan",
    },
  });
});

test("every command that the guide names is there", () => {
  const named = [...GUIDE.matchAll(/\bcell ([a-z]+)\b/g)].map(([, name = ""]) => name);
  expect(named.length).toBeGreaterThan(30);
  const known = new Set([...COMMANDS, ...ROLES].map(({ name }) => name));
  expect(named.filter((name) => !known.has(name))).toEqual([]);
});
