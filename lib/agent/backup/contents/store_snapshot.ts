import { existsSync } from "node:fs";
import { storeSnapshotFile } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FILE = "store.snapshot";

/** The part of a backup with `storeSnapshotFile`. The file is replaced atomically, so a copy is consistent. */
export const STORE_SNAPSHOT: BackupStore = {
  names: [FILE],
  entries: () => existsSync(storeSnapshotFile()) ? [{ path: FILE, source: storeSnapshotFile(), mayGo: true }] : [],
  // A snapshot has checksums, which `cell consensus recover` verifies.
  check() {},
};
