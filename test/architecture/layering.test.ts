/** The rules for imports that docs/internals/code-map.md describes. A module is a folder of lib, and a part is a folder of a module. */
import { expect, test } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Import, IMPORTS, read, ROOT, SOURCES } from "./import_graph.ts";

/** A module imports only modules on earlier lines. So the modules of one line know nothing of each other. */
const LAYERS = [
  ["lib/base"],
  ["lib/host", "lib/raft", "lib/vivaldi"],
  ["lib/schema", "lib/net", "lib/image"],
  ["lib/shm"],
  ["lib/rpc"],
  ["lib/workflow", "lib/keyed"],
  ["lib/service"],
  ["lib/codegen", "lib/package", "lib/store", "lib/state"],
  ["lib/project", "lib/cluster"],
  ["lib/import", "lib/fleet", "lib/doctor"],
  ["lib/events", "lib/dht", "lib/gateway", "lib/data"],
  ["lib/migration"],
  ["lib/bundle", "lib/registry", "lib/deploy", "lib/worker", "lib/backup"],
  ["lib/open"],
  ["lib/agent"],
  ["sdk"],
  ["cmd"],
  ["main.ts"],
];
const MODULES = LAYERS.flat().filter((path) => path.startsWith("lib/"));

/** The folders of cmd and the files beside them, in the order of their table in the map of the code. */
const COMMAND_FOLDERS = [...read("docs/internals/code-map.md").matchAll(/^\| `(cmd\/[\w.]+)` /gm)]
  .map(([, folder = ""]) => folder);

/** The folders whose code runs anywhere: no Bun, no Node, nothing from npm. */
const PURE = [
  "lib/base",
  "lib/raft",
  "lib/vivaldi",
  "lib/net/wire",
  "lib/net/root_key_rules",
  "lib/rpc/routing/core",
  "lib/package/data_policy",
  "lib/service/scaling_rules",
  "lib/store/kv",
  "lib/cluster/gossip/membership",
  "lib/cluster/gossip/catalog",
  "lib/fleet/core",
  "lib/events/core",
  "lib/events/schedule_core",
  "lib/dht/core",
  "lib/gateway/notify/core",
  "lib/agent/core",
  "lib/agent/ownership",
  "lib/agent/autoscaler/core",
];

/** The imports of the project's own code. Embedded text and a role's types, which its clients share, have no code that runs. */
const CODE_IMPORTS = IMPORTS.filter((one): one is Import & { target: string } =>
  one.target !== undefined && !/\.d\.ts$|role_schema\.json$|role_api\.ts$|^package\.json$/.test(one.target)
);

function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}

function moduleOf(path: string): string {
  const module = LAYERS.flat().find((folder) => isWithin(path, folder));
  if (module === undefined) throw new Error(`${path} is in no layer; add its module to LAYERS`);
  return module;
}

function layerOf(path: string): number {
  return LAYERS.findIndex((modules) => modules.includes(moduleOf(path)));
}

function foldersIn(folder: string): string[] {
  const entries = readdirSync(join(ROOT, folder), { withFileTypes: true });
  return entries.filter((entry) => entry.isDirectory() && entry.name !== "testing").map(({ name }) =>
    join(folder, name)
  );
}

/** The parts of a module, in the order of the list in the comment of its mod.ts. */
function listedParts(module: string): string[] {
  return [...read(`${module}/mod.ts`).matchAll(/^ \* {5}(\w+)\/ /gm)].map(([, name = ""]) => join(module, name));
}

/** The innermost folder around a file that has a mod.ts. */
function enclosingFolderOf(path: string): string | undefined {
  for (let folder = dirname(path); folder !== "."; folder = dirname(folder)) {
    if (existsSync(join(ROOT, folder, "mod.ts"))) return folder;
  }
  return undefined;
}

function lines(imports: readonly Import[]): string[] {
  return imports.map(({ from, specifier }) => `${from} imports ${specifier}`);
}

test("the rules below see every module, and static and lazy imports", () => {
  expect(foldersIn("lib").sort()).toEqual(MODULES.toSorted());
  expect(IMPORTS).toContainEqual({
    from: "main.ts",
    specifier: "./cmd/roles.ts",
    target: "cmd/roles.ts",
    isLazy: false,
  });
  expect(IMPORTS).toContainEqual(expect.objectContaining({ target: "cmd/cli/dispatch.ts", isLazy: true }));
});

test("a module imports only modules of lower layers", () => {
  const broken = CODE_IMPORTS.filter(({ from, target }) =>
    moduleOf(from) !== moduleOf(target) && layerOf(target) >= layerOf(from)
  );
  expect(lines(broken)).toEqual([]);
});

test("the map of the code lists the modules in the order of the layers", () => {
  const linked = [...read("docs/internals/code-map.md").matchAll(/^\| \[.*?\]\(\.\.\/\.\.\/(.*?)\)/gm)];
  expect(linked.map(([, path = ""]) => moduleOf(path))).toEqual(LAYERS.flat());
});

test("every module and every part has a mod.ts that opens with a comment", () => {
  const entries = [...MODULES, ...MODULES.flatMap(foldersIn)].map((folder) => `${folder}/mod.ts`);
  expect(entries.filter((path) => !SOURCES.includes(path) || !read(path).startsWith("/**"))).toEqual([]);
});

test("the mod.ts of a module lists its parts", () => {
  expect(MODULES.flatMap(listedParts).sort()).toEqual(MODULES.flatMap(foldersIn).sort());
});

test("a part imports, of its own module, only parts that are listed before it", () => {
  const parts = MODULES.flatMap(listedParts);
  // The files beside the parts of a module, such as its mod.ts, come after all of them.
  const placeOf = (path: string): number => {
    const place = parts.findIndex((part) => isWithin(path, part));
    return place === -1 ? Infinity : place;
  };
  const broken = CODE_IMPORTS.filter(({ from, target }) =>
    // The files of base lie beside its only part, the simulator, which uses them.
    moduleOf(from) === moduleOf(target) && moduleOf(from) !== "lib/base" && placeOf(target) > placeOf(from)
  );
  expect(lines(broken)).toEqual([]);
});

test("the map of the code lists each folder of cmd once", () => {
  const folders = SOURCES.filter((path) => isWithin(path, "cmd")).map((path) => path.split("/", 2).join("/"));
  expect(COMMAND_FOLDERS.toSorted()).toEqual([...new Set(folders)].sort());
});

test("a folder of cmd imports only folders that the map of the code lists before it", () => {
  const placeOf = (path: string): number => COMMAND_FOLDERS.findIndex((folder) => isWithin(path, folder));
  const broken = CODE_IMPORTS.filter(({ from, target }) => isWithin(from, "cmd") && placeOf(target) > placeOf(from));
  expect(lines(broken)).toEqual([]);
});

test("a folder with a mod.ts is imported through it, except by an import() within its module", () => {
  const broken = CODE_IMPORTS.filter(({ from, target, isLazy }) => {
    const folder = enclosingFolderOf(target);
    if (folder === undefined || isWithin(from, folder) || target === `${folder}/mod.ts`) return false;
    // The dashboard's page is checked without Bun's types, which the rest of the agent's API needs.
    if (from === "lib/gateway/dashboard/overview_types.ts" && target.endsWith("/findings_api.ts")) return false;
    if (from === "lib/gateway/dashboard/run_types.ts" && target.endsWith("/run_views.ts")) return false;
    // Through the mod.ts, a lazy import would load the whole part.
    return !(isLazy && moduleOf(from) === moduleOf(target));
  });
  expect(lines(broken)).toEqual([]);
});

test("pure folders import nothing from outside the project, and Deno checks them", () => {
  const broken = IMPORTS.filter(({ from, target }) =>
    target === undefined && PURE.some((pure) => isWithin(from, pure))
  );
  expect(lines(broken)).toEqual([]);
  expect(PURE.filter((folder) => !read("scripts/check-cores.sh").includes(` ${folder}/mod.ts`))).toEqual([]);
});

test("the TypeScript compiler is loaded on demand only", () => {
  const eager = /^(?:import|export)\s+(?!type\b)[^"();=]*"typescript"/m;
  expect(SOURCES.filter((path) => eager.test(read(path)))).toEqual([]);
});

test("no import() names a mod.ts of which a worker needs only some exports, as the bundler would then keep them all", () => {
  const partlyNeeded = ["lib/host/logs/mod.ts", "lib/package/mod.ts"];
  expect(partlyNeeded.filter((path) => !SOURCES.includes(path))).toEqual([]);
  expect(lines(CODE_IMPORTS.filter(({ target, isLazy }) => isLazy && partlyNeeded.includes(target)))).toEqual([]);
});
