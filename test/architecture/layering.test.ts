import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";

/**
 * Who may import whom: a room may import the rooms on lines above its own, never one on its own line or below. Rooms that
 * stand on one line know nothing of each other.
 */
const ROOMS = [
  ["base"],
  ["host", "raft", "vivaldi"],
  ["schema", "net"],
  ["shm"],
  ["rpc"],
  ["service"],
  ["project"],
  ["cluster"],
  ["events", "dht", "gateway"],
  ["registry"],
  ["agent"],
];

/** The same for the parts of the rooms. A file belongs to the part with the longest path. */
const LAYERS = [
  ["lib/base"],
  ["lib/service/scaling_rules", "lib/host"],
  ["lib/host/sys", "lib/base/sim", "lib/net/roots", "lib/vivaldi", "lib/agent/autoscaler/core"],
  ["lib/host/file_trust"],
  ["lib/net/wire", "lib/schema"],
  ["lib/net", "lib/project/codegen", "lib/registry/git"],
  ["lib/host/home"],
  ["lib/shm", "lib/host/sandbox", "lib/cluster/gossip", "lib/service/agent_api", "lib/raft", "lib/store/kv"],
  ["lib/rpc"],
  ["lib/rpc/routing", "lib/rpc/tracing"],
  ["lib/service"],
  [
    "lib/service/agent_client",
    "lib/service/role",
    "lib/project/package",
    "lib/host/logs",
    "lib/agent/state",
    "lib/agent/bridge",
  ],
  [
    "lib/agent/backup",
    "lib/cluster",
    "lib/agent/worker",
    "lib/project",
    "lib/schema/json",
    "lib/rpc/load_generator",
    "lib/service/inspect",
    "lib/service/watch",
  ],
  [
    "lib/store",
    "lib/store/client",
    "lib/dht",
    "lib/cluster/vivaldi_role",
    "lib/cluster/fleet/artifacts",
    "lib/gateway",
    "lib/agent/autoscaler/role",
  ],
  ["lib/cluster/fleet/exactly_one", "lib/events", "lib/project/macros"],
  ["lib/cluster/fleet", "lib/registry"],
  ["lib/agent/doctor"],
  ["lib/agent"],
  ["sdk"],
  ["cmd"],
  ["main.ts"],
];

/** Rooms whose cores run anywhere: no Bun, no Node, nothing from npm. */
const PURE = [
  "lib/base",
  "lib/base/sim",
  "lib/net/wire",
  "lib/agent/core",
  "lib/cluster/gossip/membership",
  "lib/cluster/gossip/catalog",
  "lib/raft/quorum",
  "lib/raft/membership",
  "lib/raft/core",
  "lib/store/kv",
  "lib/net/roots",
  "lib/dht/core",
  "lib/cluster/fleet/core",
  "lib/events/core",
  "lib/rpc/routing/core",
  "lib/vivaldi",
  "lib/agent/autoscaler/core",
  "lib/service/scaling_rules",
];

const root = resolve(import.meta.dir, "../..");
const sources = ["main.ts", "cmd/**/*.ts", "sdk/**/*.ts", "lib/**/*.ts"]
  .flatMap((pattern) => [...new Bun.Glob(pattern).scanSync(root)])
  .filter((path) => !path.endsWith(".test.ts") && !path.endsWith(".d.ts") && !path.includes("/testing/"))
  .sort();

interface Import {
  from: string;
  specifier: string;
  /** Relative to the root; undefined when it is not a file of the project. */
  target: string | undefined;
}

const imports: Import[] = sources.flatMap((from) => {
  const text = readFileSync(join(root, from), "utf8").replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, "");
  const found = text.matchAll(/(?:^|[\s;}])(?:from|import)\s*\(?\s*"([^"\n]+)"/g);
  return [...found].map(([, specifier = ""]) => ({
    from,
    specifier,
    target: specifier.startsWith(".") ? relative(root, resolve(root, dirname(from), specifier)) : undefined,
  }));
});

test("the rules below are about every import of the project", () => {
  for (const room of LAYERS.flat()) expect(sources.some((path) => isWithin(path, room)), room).toBe(true);
  expect(imports).toContainEqual({ from: "main.ts", specifier: "./cmd/roles.ts", target: "cmd/roles.ts" });
  expect(imports).toContainEqual({
    from: "lib/base/growable_buffer.ts",
    specifier: "./units.ts",
    target: "lib/base/units.ts",
  });
});

/** The innermost folder with a door that a file is in. */
function roomOf(path: string): string {
  for (let folder = dirname(path); folder !== "."; folder = dirname(folder)) {
    if (existsSync(join(root, folder, "mod.ts"))) return folder;
  }
  return dirname(path) === "." ? path : dirname(path);
}

function layerOf(path: string): number {
  const layer = LAYERS.findIndex((rooms) => rooms.includes(topRoomOf(path)));
  if (layer === -1) throw new Error(`${path} is in no layer; add its room to LAYERS`);
  return layer;
}

function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}

/** The top-level room of a path, such as lib/schema for lib/schema/codec/writer.ts. */
function topRoomOf(path: string): string {
  return LAYERS.flat().filter((room) => isWithin(path, room)).sort((a, b) => b.length - a.length)[0] ?? path;
}

test("lib has these rooms, and each imports only rooms of earlier lines", () => {
  const rooms = [...new Bun.Glob("*").scanSync({ cwd: join(root, "lib"), onlyFiles: false })];
  expect(rooms.sort()).toEqual(ROOMS.flat().sort());
  const floorOf = (path: string) => ROOMS.findIndex((floor) => floor.includes(path.split("/")[1]!));
  const broken = imports.filter(({ from, target }) =>
    from.startsWith("lib/") && target?.startsWith("lib/") && from.split("/")[1] !== target.split("/")[1] &&
    floorOf(target) >= floorOf(from)
  );
  expect(broken.map(({ from, specifier }) => `${from} imports ${specifier}`)).toEqual([]);
});

test("imports point down the layers only", () => {
  const broken = imports.filter(({ from, target }) =>
    target !== undefined && topRoomOf(from) !== topRoomOf(target) && !isData(target) && layerOf(target) >= layerOf(from)
  );
  expect(broken.map(({ from, specifier }) => `${from} imports ${specifier}`)).toEqual([]);
});

/** What has no code that runs: text that is embedded, and the words of a role, which its clients share. */
function isData(target: string): boolean {
  return /\.d\.ts$|role_schema\.json$|role_api\.ts$/.test(target) || target === "package.json";
}

test("a room is entered through its mod.ts", () => {
  const broken = imports.filter(({ from, target }) => {
    if (target === undefined || isData(target)) return false;
    const room = roomOf(target);
    const isInside = isWithin(from, room) && topRoomOf(from) === topRoomOf(target);
    return !isInside && existsSync(join(root, room, "mod.ts")) && target !== join(room, "mod.ts");
  });
  expect(broken.map(({ from, specifier }) => `${from} imports ${specifier}`)).toEqual([]);
});

test("a file of lib has a name that no other one has", () => {
  const names = sources.filter((path) => isWithin(path, "lib")).map((path) => basename(path));
  const shared = names.filter((name, index) =>
    !["mod.ts", "role_api.ts"].includes(name) && names.indexOf(name) !== index
  );
  expect([...new Set(shared)].sort()).toEqual([]);
});

test("every room of lib has a door that opens with what it is for", () => {
  const rooms = [...new Bun.Glob("lib/*").scanSync({ cwd: root, onlyFiles: false })];
  expect(rooms.length).toBeGreaterThan(0);
  for (const room of rooms) {
    const door = join(root, room, "mod.ts");
    expect(existsSync(door), `${room}/mod.ts exists`).toBe(true);
    expect(readFileSync(door, "utf8"), `${room}/mod.ts opens with an essay`).toStartWith("/**");
  }
});

test("the map of the code lists the rooms in the order of the layers", () => {
  const map = readFileSync(join(root, "docs/code-map.md"), "utf8");
  const layers = [...map.matchAll(/^\| \[.*?\]\(\.\.\/(.*?)\)/gm)].map(([, path = ""]) => layerOf(path));
  expect(layers.length).toBe(LAYERS.flat().length);
  expect(layers).toEqual(layers.toSorted((a, b) => a - b));
});

test("pure rooms import nothing from outside the project", () => {
  const broken = imports.filter(({ from, target }) =>
    PURE.some((room) => isWithin(from, room)) && target === undefined
  );
  expect(broken.map(({ from, specifier }) => `${from} imports ${specifier}`)).toEqual([]);
});

test("the libraries that are expensive to load are loaded on demand only", () => {
  const eager = sources.flatMap((path) => {
    const text = readFileSync(join(root, path), "utf8");
    return [...text.matchAll(/^(?:import|export)\s+(?!type\b)[^"();=]*"(typescript)"/gm)].map(() => path);
  });
  expect(eager).toEqual([]);
});

test("no import() names a door of which a worker needs only a part, as the bundler would then keep all of it", () => {
  const door = /\bimport\("[./]+(?:lib\/)?(?:host\/|project\/)?(?:logs|package)\/mod\.ts"\)/;
  expect(sources.filter((path) => door.test(readFileSync(join(root, path), "utf8")))).toEqual([]);
});
