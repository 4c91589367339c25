/** A service keeps all code that its start has loaded, so hundreds of idle ones pay for each static import. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const root = join(import.meta.dir, "../..");
const transpiler = new Bun.Transpiler({ loader: "ts", target: "bun" });

/** The files that a start imports on demand, and always. */
const COMMON = ["main.ts", "cmd/cli/dispatch.ts", "cmd/run/service_thread_preload.ts", "sdk/mod.ts"];
const STARTS = { "a worker": "cmd/hidden/worker.ts", "cell run FILE": "cmd/run/serve_file.ts" };

/** The modules of the runtime that are cheap. `node:stream` alone would cost 2 MB. */
const CHEAP_MODULES = ["bun", "node:fs", "node:module", "node:os", "node:path"];
const HEAVY_FILES = [
  /^cmd\/guide\//,
  /^cmd\/(?:cli\/commands|command\/command|command\/report_error)\.ts$/,
  /^lib\/(?:service\/agent_client|cluster|fleet|codegen|events|registry|agent|state|backup|doctor)\//,
  /^lib\/net\/(?:identity|quic|tls)\//,
];

/** The files and modules that static imports lead to, each with its first importer. */
function importersFrom(entries: readonly string[]): Map<string, string> {
  const importers = new Map(entries.map((entry) => [entry, "the start"]));
  for (const file of importers.keys()) {
    if (!file.endsWith(".ts") || file.endsWith(".d.ts")) continue;
    for (const { kind, path } of transpiler.scanImports(readFileSync(join(root, file), "utf8"))) {
      const target = path.startsWith(".") ? join(dirname(file), path) : path;
      if (kind === "import-statement" && !importers.has(target)) importers.set(target, file);
    }
  }
  return importers;
}

function isHeavy(target: string): boolean {
  if (!/\.(?:ts|json)$/.test(target)) return !CHEAP_MODULES.includes(target);
  return HEAVY_FILES.some((pattern) => pattern.test(target));
}

test.each(Object.entries(STARTS))("%s starts without the heavy modules of Cell and of the runtime", (_, entry) => {
  const importers = importersFrom([...COMMON, entry]);
  expect(importers.has("lib/rpc/server/server.ts")).toBe(true);
  const heavy = [...importers].filter(([target, importer]) => isHeavy(target) && !isHeavy(importer));
  expect(heavy.map(([target, importer]) => `${importer} imports ${target}`)).toEqual([]);
});

test.each(["cmd/deploy/stop.ts", "cmd/deploy/move.ts", "cmd/cluster/drain.ts"])("%s loads no build", (entry) => {
  expect(importersFrom([entry]).get("lib/deploy/packages/mod.ts")).toBeUndefined();
});
