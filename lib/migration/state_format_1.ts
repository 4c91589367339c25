/**
 * Migrates format 1 of `state.db`, which the released commits 5e40779 and fdf4ef19 wrote. The format lacks several fields,
 * so fdf4ef19 stores them in JSON files beside the database, and stores a release's marks among its environment
 * variables.
 */
import type { Database } from "bun:sqlite";
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { errorCode, orElse } from "../base/mod.ts";
import type { Origin } from "../service/agent_api/mod.ts";
import { ruleFlaw, rulesAfter, type ScalingRules, type SwapMode } from "../service/scaling_rules/mod.ts";
import { stateFile } from "../host/home/mod.ts";
import {
  type Deployment,
  type NumberedService,
  type ReleaseCode,
  type ReleaseMarks,
  releaseOf,
  type ReleaseRow,
  type ServiceRow,
  StateStore,
  type StoredSettings,
  TABLES,
} from "../state/mod.ts";

/** The files beside a database of format 1. */
export const SIDE_FILES = ["swaps.json", "scaling.json", "takeovers.json"] as const;

/**
 * The SQLite `user_version` that marks a copy of `state.db` as written before Cell had a sandbox. Normally the home's
 * logs show that, but backups omit them.
 */
const PREDATES_SANDBOX_MARK = 0x5e40779;

/** The tables of format 1. */
export const TABLES_1: typeof TABLES = {
  ...TABLES,
  services: `CREATE TABLE services (
  name TEXT PRIMARY KEY NOT NULL,
  replicas INTEGER NOT NULL,
  min_replicas INTEGER NOT NULL,
  max_replicas INTEGER,
  idle_ms REAL NOT NULL,
  cpu_target REAL,
  stopped INTEGER NOT NULL,
  created_at INTEGER NOT NULL,
  last_release INTEGER NOT NULL,
  failure TEXT,
  checksum TEXT NOT NULL
) WITHOUT ROWID`,
  releases: `CREATE TABLE releases (
  service TEXT NOT NULL REFERENCES services (name) ON DELETE CASCADE,
  number INTEGER NOT NULL,
  package TEXT NOT NULL,
  species TEXT NOT NULL,
  env TEXT NOT NULL,
  role TEXT NOT NULL,
  parallel INTEGER NOT NULL,
  observe_ms REAL NOT NULL,
  created_at INTEGER NOT NULL,
  checksum TEXT NOT NULL,
  PRIMARY KEY (service, number)
) WITHOUT ROWID`,
};

interface Format1Row extends Omit<ServiceRow, "settings" | "earlier"> {
  replicas: number;
  min_replicas: number;
  max_replicas: number | null;
  idle_ms: number;
  cpu_target: number | null;
  stopped: number;
}

type Scaling = Pick<StoredSettings, "rules" | "fixedAfter">;

interface Takeover extends Scaling {
  readonly settings: Omit<StoredSettings, keyof Scaling | "swap">;
  readonly releases: readonly Omit<Deployment["releases"][number], "marks">[];
  readonly swap: SwapMode;
}

/** Migrates the state in `root`, and removes the files beside it. Throws like `StateStore.open`. */
export function migrateState(root: string, warn: (line: string) => void): void {
  if (!existsSync(stateFile(root))) return;
  StateStore.convert(stateFile(root), {
    format: 1,
    tables: TABLES_1,
    read: (database) => readFormat1(database, root, warn),
  });
  // An earlier start may have crashed just after it committed the migration, so the files go in any case.
  for (const name of SIDE_FILES) rmSync(join(root, name), { force: true });
}

/** The services of a database in `folder` whose rows have been checked. A side file that is damaged is left out with a warning. */
function readFormat1(database: Database, folder: string, warn: (line: string) => void): NumberedService[] {
  const read = <Entry, Result>(name: typeof SIDE_FILES[number], convert: (entry: Entry) => Result) =>
    readSideFile(join(folder, name), convert, warn);
  const swaps = read("swaps.json", (mode: unknown): SwapMode => mode === "beside" || mode === "after" ? mode : "auto");
  const scalings = read("scaling.json", checkedScaling);
  const takeovers = read("takeovers.json", deploymentOf);
  const releases = database.query<Omit<ReleaseRow, "marks">, []>("SELECT * FROM releases ORDER BY number").all();
  const marks = JSON.stringify(predatesSandbox(database, folder) ? { predatesSandbox: true } : {});
  const releasesOf = Map.groupBy(releases, ({ service }) => service);
  return database.query<Format1Row, []>("SELECT * FROM services ORDER BY name").all().map((row) => ({
    name: row.name,
    replicas: row.replicas,
    minReplicas: row.min_replicas,
    maxReplicas: row.max_replicas ?? undefined,
    idleMs: row.idle_ms,
    ...scalingOf(row, scalings.get(row.name)),
    swap: swaps.get(row.name) ?? "auto",
    stopped: row.stopped !== 0,
    createdAt: new Date(row.created_at),
    lastRelease: row.last_release,
    failure: row.failure ?? undefined,
    releases: (releasesOf.get(row.name) ?? []).map((release) => withMarks(releaseOf({ ...release, marks }))),
    earlier: { beforeTakeover: takeovers.get(row.name) },
  }));
}

/**
 * Whether a home's services were only ever run by version 5e40779, which had no sandbox. Later agents set
 * `user_version` when they change the database, and create an empty `.log.1` for each sandboxed worker.
 */
function predatesSandbox(database: Database, folder: string): boolean {
  const mark = database.query<{ user_version: number }, []>("PRAGMA user_version").get()!.user_version;
  if (mark !== 0) return mark === PREDATES_SANDBOX_MARK;
  const logs = join(folder, "logs");
  const isEmptyOldLog = (name: string): boolean =>
    name.endsWith(".log.1") && statSync(join(logs, name), { throwIfNoEntry: false })?.size === 0;
  return !orElse(() => readdirSync(logs), []).some(isEmptyOldLog);
}

/**
 * Returns a service's scaling settings from its row and its entry in `scaling.json`. A CPU target without an entry
 * comes from version 5e40779, which did not autoscale, so the instance count stays fixed.
 */
function scalingOf({ cpu_target: cpuTarget, replicas }: Format1Row, entry: Scaling | undefined): Scaling {
  if (cpuTarget === null) return entry ?? { rules: {} };
  if (entry === undefined) return { rules: { cpuTarget }, fixedAfter: Math.max(1, replicas) };
  return { ...entry, rules: { cpuTarget, ...entry.rules } };
}

function checkedScaling({ rules, fixedAfter }: { rules: ScalingRules; fixedAfter?: number }): Scaling {
  const flaw = ruleFlaw(rules);
  if (flaw !== undefined) throw new Error(`${flaw.name}: expected ${flaw.expected}`);
  return { rules: rulesAfter({}, rules), fixedAfter: Number.isInteger(fixedAfter) ? fixedAfter : undefined };
}

function deploymentOf({ settings, releases, swap, rules, fixedAfter }: Takeover): Deployment | undefined {
  if (releases.length === 0) return undefined;
  const { replicas, minReplicas, maxReplicas, idleMs, stopped } = settings;
  return {
    settings: { replicas, minReplicas, maxReplicas, idleMs, stopped, swap, rules, fixedAfter },
    releases: releases.map(withMarks),
  };
}

function withMarks<Release extends Pick<ReleaseCode, "env"> & { marks?: ReleaseMarks }>(
  release: Release,
): Release & Pick<ReleaseCode, "marks"> {
  const { CELL_KEPT, CELL_LEASED, CELL_SEALED, CELL_INSTALLED, CELL_CANARY, ...env } = release.env;
  const [number, id] = CELL_KEPT?.split(" ") ?? [];
  const [share, ...replaces] = CELL_CANARY?.split(" ").map(Number) ?? [];
  const marks = {
    ...release.marks,
    kept: id === undefined ? undefined : { number: Number(number), id },
    isLeased: CELL_LEASED === undefined ? undefined : true as const,
    sealed: CELL_SEALED,
    origin: CELL_INSTALLED === undefined ? undefined : JSON.parse(CELL_INSTALLED) as Origin,
    canary: share === undefined ? undefined : { share, replaces },
  };
  return { ...release, env, marks };
}

function readSideFile<Entry, Result>(
  path: string,
  convert: (entry: Entry) => Result,
  warn: (line: string) => void,
): Map<string, Result> {
  try {
    const file = JSON.parse(readFileSync(path, "utf8")) as { format?: unknown; services?: Record<string, Entry> };
    if (file.format !== 1) throw new Error(`expected format 1, found ${JSON.stringify(file.format)}`);
    return new Map(Object.entries(file.services ?? {}).map(([name, entry]) => [name, convert(entry)]));
  } catch (error) {
    if (errorCode(error) === "ENOENT") return new Map();
    // An I/O error may be temporary, and a migration that went on would delete the unread file.
    if (errorCode(error) !== undefined) throw error;
    warn(`reading ${path}: ${(error as Error).message}. Deploy the services again to restore what it said.`);
    return new Map();
  }
}
