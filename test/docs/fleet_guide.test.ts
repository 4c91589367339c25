import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { COMMANDS } from "../../cmd/cli/commands.ts";
import { parseNodeFile } from "../../lib/host/home/node_config/node_file.ts";
import { parseServiceConfig } from "../../lib/package/config/service_config.ts";

const GUIDE = readFileSync(join(import.meta.dir, "../../docs/cluster/placement.md"), "utf8");
const [CELL_TOML = "", NODE_TOML = ""] = [...GUIDE.matchAll(/```toml\n([\s\S]*?)```/g)].map(([, text]) => text);

test("the files that the guide shows mean what it says", () => {
  expect(parseServiceConfig("cell.toml", CELL_TOML).cluster)
    .toEqual({ keep: 3, spread: "region", where: ["disk=ssd"], replaceAfterMs: 30_000 });
  expect(parseNodeFile("node.toml", NODE_TOML)).toMatchObject({ labels: { disk: "ssd" }, capacity: 2 });
});

test("every command that the guide names is there", () => {
  const named = [...GUIDE.matchAll(/\bcell ([a-z]+)\b/g)].map(([, name]) => name);
  expect(named.length).toBeGreaterThan(20);
  expect(named.filter((name) => !COMMANDS.some((command) => command.name === name))).toEqual([]);
});
