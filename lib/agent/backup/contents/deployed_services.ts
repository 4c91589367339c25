import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { KEPT_VARIABLE, SEALED_VARIABLE } from "../../../service/agent_api/mod.ts";
import { home, recordsFile, scalingFile, stateFile, swapsFile, takeoversFile } from "../../../host/home/mod.ts";
import { MANIFEST_FILE, verifiedPackage } from "../../../project/package/mod.ts";
import { StateStore } from "../../state/mod.ts";
import { unusableBackup } from "../backup_error.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";

const STATE = "state.db";
const SWAPS = "swaps.json";
const SCALING = "scaling.json";
const TAKEOVERS = "takeovers.json";
const RECORDS = "fleet.records";
const PACKAGES = "packages";

/** The deployed services, the records of the kept ones, and the packages that their releases run. */
export const SERVICES: BackupStore = {
  names: [STATE, `${STATE}-wal`, `${STATE}-shm`, SWAPS, SCALING, TAKEOVERS, RECORDS, PACKAGES],

  *entries(scratch): Generator<BackupEntry, void, void> {
    if (!existsSync(stateFile())) return;
    const copy = join(scratch, STATE);
    {
      using store = StateStore.open(stateFile());
      store.copyTo(copy);
    }
    const needed = packagesOf(copy);
    yield { path: STATE, source: copy };
    if (existsSync(swapsFile())) yield { path: SWAPS, source: swapsFile() };
    if (existsSync(scalingFile())) yield { path: SCALING, source: scalingFile() };
    yield { path: TAKEOVERS, source: takeoversFile(), mayGo: true };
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
    for (const sha256 of new Set([...packagesOf(join(folder, STATE)), ...stored])) {
      verifiedPackage(join(packages, sha256), sha256);
    }
  },
};

/** The names of the services that a copy of the state has; none where there is no copy. */
export function servicesIn(folder: string): string[] {
  const path = join(folder, STATE);
  if (!existsSync(path)) return [];
  using store = StateStore.open(path);
  return store.services().map(({ name }) => name);
}

/** The services in a copy of the state whose variables and secrets are sealed for the node's key. */
export function sealedServicesIn(folder: string): string[] {
  return servicesWith(folder, SEALED_VARIABLE);
}

/** The services in a copy of the state that the cluster keeps. */
export function keptServicesIn(folder: string): string[] {
  return servicesWith(folder, KEPT_VARIABLE);
}

function servicesWith(folder: string, variable: string): string[] {
  const path = join(folder, STATE);
  if (!existsSync(path)) return [];
  using store = StateStore.open(path);
  return store.services().filter(({ releases }) => releases.some(({ env }) => variable in env)).map(({ name }) => name);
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

function packagesOf(path: string): Set<string> {
  using store = StateStore.open(path);
  return new Set(store.services().flatMap(({ releases }) => releases.map((release) => release.package)));
}
