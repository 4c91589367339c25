import { existsSync } from "node:fs";
import {
  isStoredWhole,
  packageManifest,
  packagePath,
  readArchive,
  storeArchive,
} from "../../../project/package/mod.ts";
import type { PackageStore } from "./cluster_interface.ts";

/** The packages in `packages/` of the home. */
export const HOME_PACKAGE_STORE: PackageStore = {
  has: (sha256) => existsSync(packagePath(sha256)),
  isWhole: isStoredWhole,
  read: (sha256, base) => readArchive(sha256, base === undefined ? {} : packageManifest(base).files),
  store: storeArchive,
};
