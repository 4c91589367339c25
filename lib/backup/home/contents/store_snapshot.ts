import { existsSync } from "node:fs";
import { storeSnapshotFile } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FILE = "store.snapshot";
/** A restore of the cluster leaves a copy under this name, because the writer may replace the first by an empty store's. */
export const RESTORED_SNAPSHOT = "restored-store.snapshot";

/** The part of a backup with `storeSnapshotFile`. The file is replaced atomically, so a copy is consistent. */
export const STORE_SNAPSHOT: BackupStore = {
  names: [FILE, RESTORED_SNAPSHOT],
  entries: () => existsSync(storeSnapshotFile()) ? [{ path: FILE, source: storeSnapshotFile(), mayGo: true }] : [],
  // A snapshot has checksums, which `cell consensus recover` verifies.
  check() {},
};
