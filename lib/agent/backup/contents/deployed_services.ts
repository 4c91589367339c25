import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { home, recordsFile, stateFile } from "../../../host/home/mod.ts";
import { MANIFEST_FILE, verifiedPackage } from "../../../project/package/mod.ts";
import { type ReleaseMarks, SIDE_FILES, StateStore, type StoredService } from "../../state/mod.ts";
import { unusableBackup } from "../backup_error.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";

const STATE = "state.db";
const RECORDS = "fleet.records";
const PACKAGES = "packages";

/** The deployed services, the records of the kept ones, and the packages that their releases run. */
export const SERVICES: BackupStore = {
  names: [STATE, `${STATE}-wal`, `${STATE}-shm`, ...SIDE_FILES, RECORDS, PACKAGES],

  *entries(scratch): Generator<BackupEntry, void, void> {
    if (!existsSync(stateFile())) return;
    const copy = join(scratch, STATE);
    StateStore.copy(stateFile(), copy);
    const needed = packagesIn(scratch);
    yield { path: STATE, source: copy };
    // They exist while the agent is of an earlier release.
    for (const name of SIDE_FILES) yield { path: name, source: join(home(), name), mayGo: true };
    if (existsSync(recordsFile())) yield { path: RECORDS, source: recordsFile() };
    if (existsSync(join(home(), PACKAGES))) yield { path: PACKAGES, source: join(home(), PACKAGES) };
    for (const sha256 of needed.union(heldPackages())) {
      const folder = join(home(), PACKAGES, sha256);
      const { files } = verifiedPackage(folder, sha256);
      yield { path: `${PACKAGES}/${sha256}`, source: folder };
      for (const name of [MANIFEST_FILE, ...Object.keys(files)]) {
        yield { path: `${PACKAGES}/${sha256}/${name}`, source: join(folder, name) };
      }
    }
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

/** The names of the services that a copy of the state has; none where there is no copy. */
export function servicesIn(folder: string): string[] {
  return stateIn(folder).map(({ name }) => name);
}

/** The services in a copy of the state whose variables and secrets are sealed for the node's key. */
export function sealedServicesIn(folder: string): string[] {
  return servicesWith(folder, "sealed");
}

/** The services in a copy of the state that the cluster keeps. */
export function keptServicesIn(folder: string): string[] {
  return servicesWith(folder, "kept");
}

function servicesWith(folder: string, mark: keyof ReleaseMarks): string[] {
  return stateIn(folder).filter(({ releases }) => releases.some(({ marks }) => marks[mark] !== undefined))
    .map(({ name }) => name);
}

/** The whole packages of a node that keeps services for its cluster: among them are those that a rollback needs. */
function heldPackages(): Set<string> {
  const folder = join(home(), PACKAGES);
  if (!existsSync(recordsFile()) || !existsSync(folder)) return new Set();
  return new Set(
    readdirSync(folder).filter((name) => {
      try {
        return verifiedPackage(join(folder, name), name) !== undefined;
      } catch {
        // A package that is being written, or a damaged one that no release here needs.
        return false;
      }
    }),
  );
}

function packagesIn(folder: string): Set<string> {
  return new Set(stateIn(folder).flatMap(({ releases }) => releases.map((release) => release.package)));
}

function stateIn(folder: string): StoredService[] {
  const path = join(folder, STATE);
  return existsSync(path) ? StateStore.read(path) : [];
}
