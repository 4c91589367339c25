/** `test/release/older` upgrades homes that the released binaries have written themselves. */
import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { StateStore } from "../state/mod.ts";
import { withChecksum } from "../state/checksum.ts";
import { snapshotOf } from "../state/testing/sample_state.ts";
import { StateFolder } from "../state/testing/state_folder.ts";
import { migrateState, TABLES_1 } from "./state_format_1.ts";

const ORIGIN = { authority: "ed25519:00", service: "weather", release: 3, aliases: {} };
const BY_HAND = { number: 1, package: "b".repeat(64), species: "2".repeat(16), env: { A: "1" } };
const BOUNDS = { replicas: 2, minReplicas: 0, idleMs: 500, stopped: false };

/** A home of fdf4ef19 with one release for each service. */
function format1(): StateFolder {
  const folder = new StateFolder();
  using database = new Database(folder.path, { strict: true });
  for (
    const sql of [
      "PRAGMA journal_mode = WAL",
      "PRAGMA user_version = 7",
      ...Object.values(TABLES_1),
      "INSERT INTO meta VALUES (1)",
    ]
  ) {
    database.run(sql);
  }
  const insert = (table: string, row: Record<string, string | number | null>): void => {
    const values = withChecksum(table, row);
    const names = Object.keys(values);
    database.query(`INSERT INTO ${table} (${names}) VALUES (${names.map((name) => `$${name}`)})`).run(values);
  };
  const add = (name: string, cpuTarget: number | null, env: Record<string, string>): void => {
    const bounds = { replicas: 3, min_replicas: 1, max_replicas: 6, idle_ms: 500, cpu_target: cpuTarget };
    insert("services", { name, ...bounds, stopped: 0, created_at: 1, last_release: 9, failure: null });
    const code = { package: "a".repeat(64), species: "1".repeat(16), env: JSON.stringify(env) };
    insert("releases", {
      service: name,
      number: 7,
      ...code,
      role: "active",
      parallel: 0,
      observe_ms: 0,
      created_at: 2,
    });
    insert("instances", { service: name, number: 1, restarts: 4 });
  };
  add("installed", null, { CELL_INSTALLED: JSON.stringify(ORIGIN), A: "b" });
  add("kept", null, { CELL_KEPT: "5 cd", CELL_LEASED: "1", CELL_SEALED: "ab" });
  add("old", 0.6, {});
  add("scaled", 0.7, { CELL_CANARY: "0.05 6" });
  const side = (name: string, services: object): void =>
    writeFileSync(join(folder.folder, name), JSON.stringify({ format: 1, services }));
  side("swaps.json", { kept: "after", removed: "beside" });
  side("scaling.json", { scaled: { rules: { rpsTarget: 50 } } });
  side("takeovers.json", { kept: { settings: BOUNDS, releases: [BY_HAND], swap: "beside", rules: {} } });
  return folder;
}

function migrated(folder: StateFolder, warn: (line: string) => void = () => {}): StateStore {
  migrateState(folder.folder, warn);
  return folder.open();
}

function sideFilesIn({ folder }: StateFolder): string[] {
  return readdirSync(folder).filter((name) => name.endsWith(".json"));
}

test("the side files and the marks among the variables move into the database", () => {
  using folder = format1();
  const store = migrated(folder);
  const beforeTakeover = { settings: { ...BOUNDS, swap: "beside", rules: {} }, releases: [BY_HAND] };
  expect(store.services()).toMatchObject([
    { name: "installed", replicas: 3, minReplicas: 1, maxReplicas: 6, releases: [{ marks: { origin: ORIGIN } }] },
    {
      swap: "after",
      earlier: { beforeTakeover },
      releases: [{ number: 7, marks: { kept: { number: 5, id: "cd" }, isLeased: true, sealed: "ab" } }],
    },
    // 5e40779 stored a CPU target and did not scale by it.
    { rules: { cpuTarget: 0.6 }, fixedAfter: 3 },
    {
      rules: { cpuTarget: 0.7, rpsTarget: 50 },
      fixedAfter: undefined,
      releases: [{ marks: { canary: { share: 0.05, replaces: [6] } } }],
    },
  ]);
  expect(store.services().map(({ releases }) => releases[0]!.env)).toEqual([{ A: "b" }, {}, {}, {}]);
  expect(store.restarts("old")).toEqual(new Map([[1, 4]]));
  expect(store.addCandidate("old", store.service("old")!.releases[0]!)).toBe(10);
  expect(sideFilesIn(folder)).toEqual([]);
});

test("a crash at any step of the migration loses nothing", async () => {
  using whole = format1();
  const expected = snapshotOf(migrated(whole));
  const opener = join(import.meta.dir, "testing/crashing_migration.ts");
  const leftBehind = new Set<number>();
  for (let step = 1, hasCrashed = true; hasCrashed; step++) {
    using folder = format1();
    const child = Bun.spawn([process.execPath, opener, folder.folder, String(step)]);
    hasCrashed = await child.exited !== 0;
    expect(child.signalCode).toBe(hasCrashed ? "SIGKILL" : null);
    leftBehind.add(sideFilesIn(folder).length);
    expect(snapshotOf(migrated(folder))).toEqual(expected);
    expect(sideFilesIn(folder)).toEqual([]);
  }
  expect([...leftBehind]).toEqual([3, 2, 1, 0]);
});

test("a state that is not migrated is refused with advice, and stays as it is", () => {
  using folder = format1();
  const before = folder.contents();
  expect(() => StateStore.read(folder.path)).toThrow("The agent migrates it when it starts");
  expect(folder.contents()).toEqual(before);
});

test("a damaged side file is named in the log, and the rest is migrated", () => {
  using folder = format1();
  writeFileSync(join(folder.folder, "scaling.json"), "{");
  const lines: string[] = [];
  expect(migrated(folder, (line) => lines.push(line)).service("kept")!.swap).toBe("after");
  expect(lines).toEqual([expect.stringContaining("scaling.json")]);
});

test("a side file that the disk does not give stops the migration, and nothing changes", () => {
  using folder = format1();
  rmSync(join(folder.folder, "scaling.json"));
  mkdirSync(join(folder.folder, "scaling.json"));
  expect(() => migrated(folder)).toThrow("EISDIR");
  rmSync(join(folder.folder, "scaling.json"), { recursive: true });
  expect(sideFilesIn(folder)).toHaveLength(2);
  expect(migrated(folder).service("kept")!.swap).toBe("after");
});

test.each([[0, false, true], [0, true, undefined], [7, false, undefined], [0x5e40779, true, true]])(
  "a state with the mark %d, beside the log of a sandbox (%p), predates the sandbox: %p",
  (mark, hasLog, predates) => {
    using folder = format1();
    {
      using database = new Database(folder.path);
      database.run(`PRAGMA user_version = ${mark}`);
    }
    mkdirSync(join(folder.folder, "logs"));
    if (hasLog) writeFileSync(join(folder.folder, "logs/other@1.log.1"), "");
    expect(migrated(folder).service("old")!.releases[0]!.marks.predatesSandbox).toBe(predates as true | undefined);
  },
);
