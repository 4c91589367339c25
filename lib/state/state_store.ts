import type { Database } from "bun:sqlite";
import { closeSync, openSync } from "node:fs";
import { CellError, didYouMean, notStartedError } from "../base/mod.ts";
import { verified, withChecksum } from "./checksum.ts";
import { markChange } from "./wal_mismatch_check.ts";
import { stateError } from "./state_errors.ts";
import { replacedAfter, survivingReleases } from "./surviving_releases.ts";
import {
  type EarlierFormat,
  emptyLog,
  formatOf,
  openDatabase,
  type OpenOptions,
  withoutWaiting,
} from "./open_database.ts";
import { releaseOf, releaseRowOf, serviceOf, serviceRowOf, settingsOf } from "./row_mapping.ts";
import type {
  Deployment,
  NewCandidate,
  NewRelease,
  ReleaseCode,
  ReleaseMarks,
  RememberedRelease,
  StoredRelease,
  StoredService,
  StoredSettings,
} from "./stored_types.ts";
import { type Checked, type InstanceRow, type ReleaseRow, type ServiceRow, STATE_FORMAT, TABLES } from "./tables.ts";

/** The cap on a restart count, which is only displayed. */
const RESTARTS_MAX = 2 ** 31 - 1;
/** The maximum stored length of a failure reason, which may contain log lines. */
const FAILURE_LENGTH_MAX = 8192;

/**
 * The durable store of the deployed services. When a method returns, its change survives a crash and a power loss; when
 * it throws, nothing has changed. Methods throw NOT_FOUND, with similar names, for an unknown service,
 * RESOURCE_EXHAUSTED if the disk is full, UNAVAILABLE if another process has locked the file, and DATA_LOSS if it is
 * damaged.
 */
export class StateStore implements Disposable {
  private constructor(readonly path: string, private readonly database: Database) {}

  /**
   * Opens or creates the state at `path`. Throws with advice, and leaves the file unchanged, if it is damaged, not a
   * state, not writable, another user's, or of another format.
   */
  static open(path: string, options: OpenOptions = {}): StateStore {
    return new StateStore(path, openDatabase(path, options));
  }

  /** Reads the services of the state at `path`. Throws like `open`. */
  static read(path: string): StoredService[] {
    using store = StateStore.open(path);
    return store.services();
  }

  /**
   * Rewrites the state at `path` if it has the `earlier` format. It takes one transaction, so a crash leaves one of the
   * two formats intact. Throws like `open`.
   */
  static convert(path: string, earlier: EarlierFormat): void {
    using store = new StateStore(path, openDatabase(path, {}, earlier));
    const { database } = store;
    if (formatOf(database) !== earlier.format) return;
    const services = store.#read("migrating the state", () => earlier.read(database));
    store.#write("migrating the state", () => {
      const instances = database.query<Checked<InstanceRow>, []>("SELECT * FROM instances").all();
      for (const table of ["releases", "services"]) database.run(`DROP TABLE ${table}; ${TABLES[table]}`);
      for (const service of services) {
        store.#put("services", serviceRowOf(service, service.lastRelease));
        for (const release of service.releases) store.#putRelease(service.name, release);
      }
      for (const row of instances) store.#put("instances", verified("instances", row));
      database.run("UPDATE meta SET format = ?", [STATE_FORMAT]);
    });
  }

  /**
   * Writes a consistent snapshot to the new file `target` while the agent keeps writing. The copy gets its own mark, so
   * no log of the original matches it.
   */
  static copy(path: string, target: string): void {
    using original = new StateStore(path, openDatabase(path));
    try {
      // Create the file first, because SQLite would make it world-readable.
      closeSync(openSync(target, "wx", 0o600));
      original.database.run("VACUUM INTO ?", [target]);
    } catch (error) {
      throw stateError(target, "copying the state", error);
    }
    using copy = new StateStore(target, openDatabase(target));
    copy.atomically(() => {});
  }

  /** All services, sorted by name. */
  services(): StoredService[] {
    return this.#read("reading the services", () => {
      const rows = this.database.query<Checked<ServiceRow>, []>("SELECT * FROM services ORDER BY name").all();
      return rows.map((row) => this.#assemble(row));
    });
  }

  service(name: string): StoredService | undefined {
    return this.#read(`reading ${name}`, () => {
      const row = this.#serviceRow(name);
      return row === undefined ? undefined : this.#assemble(row);
    });
  }

  /** Adds a service with its first release, which is active at once. Throws ALREADY_EXISTS. */
  create(name: string, settings: StoredSettings, release: NewRelease): void {
    this.#write(`deploying ${name}`, () => {
      if (this.#serviceRow(name) !== undefined) {
        throw new CellError("ALREADY_EXISTS", `deploying ${name}: there is a service of this name already`);
      }
      const createdAt = new Date();
      const number = release.numberMin ?? 1;
      this.#put("services", serviceRowOf({ ...settings, name, createdAt, failure: undefined, earlier: {} }, number));
      this.#putRelease(name, { ...release, number, role: "active", parallel: false, observeMs: 0, createdAt });
    });
  }

  /**
   * Changes the given settings of a service; undefined unsets one. The change stays even if the candidate release
   * fails.
   */
  configure(name: string, settings: Partial<StoredSettings>): void {
    this.adjust(name, () => settings);
  }

  /**
   * Like `configure`, but computes the change from the current settings. While a candidate is on trial, `change` is
   * also applied to the settings that its failure would restore.
   */
  adjust(name: string, change: (before: StoredSettings) => Partial<StoredSettings>): void {
    const changed = (before: StoredSettings): StoredSettings => settingsOf({ ...before, ...change(before) });
    this.#update("configuring", name, ({ earlier, ...service }) => ({
      ...changed(service),
      earlier: { ...earlier, beforeTrial: earlier.beforeTrial && changed(earlier.beforeTrial) },
    }));
  }

  /**
   * Changes a service's settings as part of deploying a candidate release. The earlier settings are restored if that
   * release fails.
   */
  configureTrial(name: string, settings: Partial<StoredSettings>): void {
    this.#update("configuring", name, (service) => ({
      ...settings,
      earlier: { ...service.earlier, beforeTrial: service.earlier.beforeTrial ?? settingsOf(service) },
    }));
  }

  /**
   * Stores the node's own service to restore if the service's first cluster-wide release fails. Undefined clears
   * it.
   */
  setBeforeTakeover(name: string, beforeTakeover: Deployment | undefined): void {
    this.#update("changing", name, ({ earlier }) => ({ earlier: { ...earlier, beforeTakeover } }));
  }

  /** Replaces the releases that a rollback can restore. */
  setReplaced(name: string, replaced: readonly RememberedRelease[]): void {
    this.#update("changing", name, ({ earlier }) => ({ earlier: { ...earlier, replaced } }));
  }

  /** Deletes the node's own service and the rollback history from before the cluster took a service over. */
  forgetBeforeTakeover(name: string): void {
    this.#update("changing", name, ({ earlier: { beforeTrial } }) => ({ earlier: { beforeTrial } }));
  }

  /**
   * Adds a candidate, a release that is on trial until it is promoted or aborted, and returns its number. It replaces
   * any existing candidate of the service.
   */
  addCandidate(name: string, candidate: NewCandidate): number {
    return this.#write(`deploying ${name}`, () => {
      const row = this.#known(name);
      const number = Math.max(row.last_release + 1, candidate.numberMin ?? 1);
      this.database.run("DELETE FROM releases WHERE service = ? AND role = 'candidate'", [name]);
      this.#put("services", { ...row, last_release: number, failure: null });
      this.#putRelease(name, { ...candidate, number, role: "candidate", createdAt: new Date() });
      return number;
    });
  }

  /**
   * Adds an active release that is older than the service's newest release. Throws FAILED_PRECONDITION unless `number`
   * is unused and lower than the newest release's number.
   */
  addOlder(name: string, number: number, release: ReleaseCode): void {
    this.#write(`deploying ${name}`, () => {
      const numbers = this.#releases(name).map((one) => one.number);
      if (numbers.includes(number) || number > Math.max(...numbers)) {
        throw new CellError("FAILED_PRECONDITION", `deploying ${name}: the number ${number} is taken, or too high`);
      }
      const createdAt = new Date();
      this.#putRelease(name, { ...release, number, role: "active", parallel: false, observeMs: 0, createdAt });
    });
  }

  /**
   * Makes the candidate release `number` active, or throws FAILED_PRECONDITION if it is not a candidate. The releases
   * that `survivingReleases` selects stay, and the others are only remembered for a rollback.
   */
  promote(name: string, number: number): void {
    this.#write(`promoting release ${number} of ${name}`, () => {
      const releases = this.#releases(name);
      const service = serviceOf(this.#known(name), releases);
      const candidate = releases.find((release) => release.number === number);
      if (candidate?.role !== "candidate") {
        throw new CellError("FAILED_PRECONDITION", `promoting release ${number} of ${name}: it is no candidate`);
      }
      const kept = survivingReleases(releases, candidate);
      const gone = releases.filter((release) => release !== candidate && !kept.includes(release));
      const replaced = replacedAfter(service, candidate, gone);
      this.#change(name, ({ earlier }) => ({ earlier: { ...earlier, replaced } }));
      for (const release of gone) {
        this.database.run("DELETE FROM releases WHERE service = ? AND number = ?", [name, release.number]);
      }
      this.#putRelease(name, { ...candidate, role: "active" });
      this.#endTrial(name, "passed");
    });
  }

  /**
   * Deletes a failed candidate release, restores the settings from before its deploy, and stores `reason` as the
   * service's failure. Does nothing if the release is no longer a candidate.
   */
  abort(name: string, number: number, reason: string): void {
    this.#write(`giving up release ${number} of ${name}`, () => {
      const sql = "DELETE FROM releases WHERE service = ? AND number = ? AND role = 'candidate'";
      const { changes } = this.database.run(sql, [name, number]);
      if (changes === 0) return;
      this.#endTrial(name, "failed");
      this.#change(name, () => ({ failure: reason.slice(0, FAILURE_LENGTH_MAX) }));
    });
  }

  /**
   * Removes the releases of one species, and the service with its last release. A candidate that remains alone becomes
   * active. Throws NOT_FOUND if there is no such release.
   */
  removeSpecies(name: string, species: string): void {
    this.#write(`removing the species ${species} of ${name}`, () => {
      this.#known(name);
      const releases = this.#releases(name);
      const rest = releases.filter((release) => release.species !== species);
      if (rest.length === releases.length) {
        const known = [...new Set(releases.map((release) => release.species))];
        throw new CellError(
          "NOT_FOUND",
          `removing the species ${species} of ${name}: it has none like that. It has ${known.join(", ")}.`,
        );
      }
      if (rest.length === 0) return this.#remove(name);
      this.database.run("DELETE FROM releases WHERE service = ? AND species = ?", [name, species]);
      const [first] = rest;
      if (first !== undefined && rest.every(({ role }) => role === "candidate")) {
        this.#putRelease(name, { ...first, role: "active" });
        this.#endTrial(name, "passed");
      } else if (rest.every(({ role }) => role === "active")) this.#endTrial(name, "failed");
    });
  }

  /**
   * Sets the given metadata (`ReleaseMarks`) on release `number`, or on all releases of a service. Undefined removes a
   * mark.
   */
  mark(name: string, marks: ReleaseMarks, number?: number): void {
    this.#write(`changing ${name}`, () => {
      this.#known(name);
      for (const release of this.#releases(name)) {
        if (number !== undefined && release.number !== number) continue;
        this.#putRelease(name, { ...release, marks: { ...release.marks, ...marks } });
      }
    });
  }

  /** Forgets a service. */
  remove(name: string): void {
    this.#write(`removing ${name}`, () => {
      this.#known(name);
      this.#remove(name);
    });
  }

  /** How often each instance was started again, by its number. */
  restarts(name: string): Map<number, number> {
    return this.#read(`reading the restarts of ${name}`, () => {
      const sql = "SELECT * FROM instances WHERE service = ? ORDER BY number";
      const rows = this.database.query<Checked<InstanceRow>, [string]>(sql).all(name);
      return new Map(rows.map((row) => verified("instances", row)).map(({ number, restarts }) => [number, restarts]));
    });
  }

  /**
   * Stores an instance's restart count; 0 deletes it. Throws at once if the file is locked, since the next count will
   * supersede it.
   */
  setRestarts(name: string, number: number, count: number): void {
    withoutWaiting(this.database, () =>
      this.#write(`counting the restarts of ${name}`, () => {
        this.#known(name);
        if (count === 0) {
          this.database.run("DELETE FROM instances WHERE service = ? AND number = ?", [name, number]);
          return;
        }
        this.#put("instances", { service: name, number, restarts: Math.min(count, RESTARTS_MAX) });
      }));
  }

  /** Runs `work` in one transaction. */
  atomically<T>(work: () => T): T {
    return this.#write("changing the state", work);
  }

  /** Closes the store. It is safe to call twice. */
  close(): void {
    this.database.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #endTrial(name: string, outcome: "passed" | "failed"): void {
    this.#change(name, ({ earlier: { beforeTrial, ...earlier } }) => ({
      ...outcome === "failed" && beforeTrial && settingsOf(beforeTrial),
      earlier,
    }));
  }

  #update(verb: string, name: string, change: (service: StoredService) => Partial<StoredService>): void {
    this.#write(`${verb} ${name}`, () => this.#change(name, change));
  }

  #change(name: string, change: (service: StoredService) => Partial<StoredService>): void {
    const row = this.#known(name);
    const service = serviceOf(row, []);
    this.#put("services", serviceRowOf({ ...service, ...change(service) }, row.last_release));
  }

  #assemble(stored: Checked<ServiceRow>): StoredService {
    const row = verified("services", stored);
    return serviceOf(row, this.#releases(row.name));
  }

  #releases(name: string): StoredRelease[] {
    const sql = "SELECT * FROM releases WHERE service = ? ORDER BY number";
    const rows = this.database.query<Checked<ReleaseRow>, [string]>(sql).all(name);
    return rows.map((row) => releaseOf(verified("releases", row)));
  }

  #serviceRow(name: string): Checked<ServiceRow> | undefined {
    const sql = "SELECT * FROM services WHERE name = ?";
    return this.database.query<Checked<ServiceRow>, [string]>(sql).get(name) ?? undefined;
  }

  #known(name: string): ServiceRow {
    const row = this.#serviceRow(name);
    if (row !== undefined) return verified("services", row);
    const names = this.database.query<{ name: string }, []>("SELECT name FROM services").all();
    const near = didYouMean(name, names.map((other) => other.name));
    throw notStartedError("NOT_FOUND", `no service named ${name} is deployed here.${near}`);
  }

  #remove(name: string): void {
    this.database.run("DELETE FROM services WHERE name = ?", [name]);
  }

  #putRelease(service: string, release: StoredRelease): void {
    this.#put("releases", releaseRowOf(service, release));
  }

  /** Inserts a row or replaces the one with its key, without touching what refers to it. */
  #put(table: string, row: object): void {
    const stored = withChecksum(table, row);
    const columns = Object.keys(stored);
    const key = table === "services" ? "name" : "service, number";
    const updates = columns.map((column) => `${column} = excluded.${column}`).join(", ");
    this.database.query(
      `INSERT INTO ${table} (${columns.join(", ")}) VALUES (${columns.map((column) => `$${column}`).join(", ")}) ` +
        `ON CONFLICT (${key}) DO UPDATE SET ${updates}`,
    ).run(stored as unknown as Record<string, string | number | null>);
  }

  #read<T>(attempt: string, work: () => T): T {
    try {
      // Read in one transaction, so that concurrent writes cannot give an inconsistent result.
      return this.database.inTransaction ? work() : this.database.transaction(work).deferred();
    } catch (error) {
      throw stateError(this.path, attempt, error);
    }
  }

  #write<T>(attempt: string, work: () => T): T {
    try {
      if (this.database.inTransaction) return work();
      const result = this.database.transaction(() => {
        markChange(this.database);
        return work();
      }).immediate();
      emptyLog(this.database);
      return result;
    } catch (error) {
      throw stateError(this.path, attempt, error);
    }
  }
}
