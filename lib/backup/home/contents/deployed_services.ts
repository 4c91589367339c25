import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../../base/mod.ts";
import { home, recordsFile, stateFile } from "../../../host/home/mod.ts";
import { SIDE_FILES } from "../../../migration/mod.ts";
import { MANIFEST_FILE, verifiedPackage } from "../../../package/mod.ts";
import { neededReleases, type ReleaseMarks, StateStore, type StoredService } from "../../../state/mod.ts";
import { unusableBackup } from "../backup_error.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";

const STATE = "state.db";
const RECORDS = "fleet.records";
const PACKAGES = "packages";

/** The part of a backup with the deployed services, the cluster's service records, and the packages of the releases. */
export const SERVICES: BackupStore = {
  names: [STATE, `${STATE}-wal`, `${STATE}-shm`, ...SIDE_FILES, RECORDS, PACKAGES],

  *entries(scratch): Generator<BackupEntry, void, void> {
    if (!existsSync(stateFile())) return;
    yield* stateEntries(scratch);
    if (existsSync(join(home(), PACKAGES))) yield { path: PACKAGES, source: join(home(), PACKAGES) };
    for (const sha256 of packagesIn(scratch).union(heldPackages(scratch))) yield* packageEntries(sha256);
  },

  check(folder): void {
    if (!existsSync(join(folder, STATE))) throw unusableBackup("it has packages of services and no state");
    const packages = join(folder, PACKAGES);
    const stored = existsSync(packages) ? readdirSync(packages) : [];
    for (const sha256 of new Set([...packagesIn(folder), ...stored])) {
      verifiedPackage(join(packages, sha256), sha256);
    }
  },
};

/** Copies `state.db` into `scratch`, and yields it with the cluster's records. */
export function* stateEntries(scratch: string): Generator<BackupEntry, void, void> {
  const copy = join(scratch, STATE);
  StateStore.copy(stateFile(), copy);
  yield { path: STATE, source: copy };
  if (existsSync(recordsFile())) yield { path: RECORDS, source: recordsFile() };
}

/** Yields the files of a package. Throws DATA_LOSS if it is damaged. */
export function* packageEntries(sha256: string): Generator<BackupEntry, void, void> {
  const folder = join(home(), PACKAGES, sha256);
  const { files } = verifiedPackage(folder, sha256);
  yield { path: `${PACKAGES}/${sha256}`, source: folder };
  for (const name of [MANIFEST_FILE, ...Object.keys(files)]) {
    yield { path: `${PACKAGES}/${sha256}/${name}`, source: join(folder, name) };
  }
}

/** Returns the names of the services in the `state.db` of `folder`; empty if it has none. */
export function servicesIn(folder: string): string[] {
  return stateIn(folder).map(({ name }) => name);
}

/** Returns the services in the `state.db` of `folder` that have encrypted settings other than those in `unlocked`. */
export function sealedServicesIn(folder: string, unlocked: ReadonlySet<string>): string[] {
  return servicesWith(folder, ({ sealed }) => sealed !== undefined && !unlocked.has(sealed));
}

/** Returns the services in the `state.db` of `folder` that belong to the cluster. */
export function keptServicesIn(folder: string): string[] {
  return servicesWith(folder, ({ kept }) => kept !== undefined);
}

function servicesWith(folder: string, isMeant: (marks: ReleaseMarks) => boolean): string[] {
  return stateIn(folder).filter(({ releases }) => releases.some(({ marks }) => isMeant(marks))).map(({ name }) => name);
}

/**
 * Returns the intact packages that a rollback may need. On a node with services of the cluster, that includes every
 * package.
 */
function heldPackages(scratch: string): Set<string> {
  const folder = join(home(), PACKAGES);
  if (!existsSync(folder)) return new Set();
  const remembered = stateIn(scratch).flatMap(neededReleases).map((release) => release.package);
  const names = existsSync(recordsFile()) ? readdirSync(folder) : remembered;
  // Skip a package that fails verification. It is still being written, or it is damaged and no release on this node
  // needs it.
  return new Set(names.filter((name) => succeeds(() => verifiedPackage(join(folder, name), name))));
}

/** Returns the packages of the releases in the `state.db` of `folder`. */
export function packagesIn(folder: string): Set<string> {
  return new Set(stateIn(folder).flatMap(({ releases }) => releases.map((release) => release.package)));
}

/** Returns the services in the `state.db` of `folder`; empty if it has none. */
export function stateIn(folder: string): StoredService[] {
  const path = join(folder, STATE);
  return existsSync(path) ? StateStore.read(path) : [];
}
