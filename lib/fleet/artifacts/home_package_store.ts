import { existsSync } from "node:fs";
import {
  isLargeAndFresh,
  isStoredWhole,
  packageManifest,
  packagePath,
  readArchive,
  storeArchive,
} from "../../package/mod.ts";
import type { PackageStore } from "./cluster_interface.ts";

/** The packages in `packages/` of the home. `makeRoom` prepares the disk for a new one, and spares `base`. */
export function homePackageStore(
  makeRoom: (base?: string, isShort?: boolean) => Promise<void>,
  onStored: () => void,
): PackageStore {
  return {
    has: (sha256) => existsSync(packagePath(sha256)),
    isWhole: async (sha256) => isLargeAndFresh(sha256) || await isStoredWhole(sha256),
    read: (sha256, base) => readArchive(sha256, base === undefined ? {} : packageManifest(base).files),
    store: (sha256, archive, base) =>
      makeRoom(base).then(() =>
        storeArchive(sha256, archive, base, { trustsBase: true, makeRoom: () => makeRoom(base, true) })
      ).then(onStored),
  };
}
