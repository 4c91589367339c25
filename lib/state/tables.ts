/** The format version of `state.db`. A file with a higher version is refused and left unchanged. */
export const STATE_FORMAT = 2;

/**
 * The CREATE statement of each table. Every table but `meta` ends with a checksum of the other columns, because SQLite
 * does not detect a damaged value.
 */
export const TABLES: { readonly [name: string]: string } = {
  meta: "CREATE TABLE meta (format INTEGER NOT NULL)",
  services: `CREATE TABLE services (
  name TEXT PRIMARY KEY NOT NULL,
  settings TEXT NOT NULL,
  earlier TEXT NOT NULL,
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
  marks TEXT NOT NULL,
  role TEXT NOT NULL,
  parallel INTEGER NOT NULL,
  observe_ms REAL NOT NULL,
  created_at INTEGER NOT NULL,
  checksum TEXT NOT NULL,
  PRIMARY KEY (service, number)
) WITHOUT ROWID`,
  instances: `CREATE TABLE instances (
  service TEXT NOT NULL REFERENCES services (name) ON DELETE CASCADE,
  number INTEGER NOT NULL,
  restarts INTEGER NOT NULL,
  checksum TEXT NOT NULL,
  PRIMARY KEY (service, number)
) WITHOUT ROWID`,
};

/** The tables whose rows have a checksum. */
export const CHECKED_TABLES: readonly string[] = Object.keys(TABLES).filter((name) => name !== "meta");

/** A row of `services`, without the checksum. */
export interface ServiceRow {
  name: string;
  /** `StoredSettings` as JSON. */
  settings: string;
  /** `EarlierStates` as JSON. */
  earlier: string;
  /** Milliseconds since 1970. */
  created_at: number;
  last_release: number;
  failure: string | null;
}

/** A row of `releases`, without the checksum. */
export interface ReleaseRow {
  service: string;
  number: number;
  package: string;
  species: string;
  /** The environment variables as JSON. */
  env: string;
  /** `ReleaseMarks` as JSON. */
  marks: string;
  role: string;
  parallel: number;
  observe_ms: number;
  /** Milliseconds since 1970. */
  created_at: number;
}

/** A row of `instances`, without the checksum. */
export interface InstanceRow {
  service: string;
  number: number;
  restarts: number;
}

/** A row with its checksum column. */
export type Checked<Row> = Row & { checksum: string };
