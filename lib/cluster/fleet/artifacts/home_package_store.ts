import { existsSync } from "node:fs";
import { packagePath, readArchive, storeArchive, storedState } from "../../../project/package/mod.ts";
import type { PackageStore } from "./cluster_interface.ts";

/** The packages in `packages/` of the home. */
export const HOME_PACKAGE_STORE: PackageStore = {
  has: (sha256) => existsSync(packagePath(sha256)),
  isWhole: (sha256) => storedState(sha256) === "whole",
  read: readArchive,
  store: storeArchive,
};
