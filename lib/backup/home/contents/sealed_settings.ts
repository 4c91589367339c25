import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { grantVariables, SEAL_KEY_FILE, SealKey, takeBackupGrants } from "../../../fleet/artifacts/mod.ts";
import { pinnedServicesIn } from "../../../fleet/mod.ts";
import { keysDirectory, recordsFile, sealedFolder } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FOLDER = "sealed";

/** Secrets and the variables of services, saved in encrypted form. Decrypting them needs the node's keys. */
export const SEALED: BackupStore = {
  names: [FOLDER],

  entries(scratch) {
    const source = sealedFolder();
    if (!existsSync(source)) return [];
    // The files of `unlockVariables` come last, and so replace those of the home.
    const files = [source, join(scratch, FOLDER)].filter(existsSync).flatMap((folder) =>
      readdirSync(folder).filter((name) => !name.startsWith(".")).map((name) => [name, join(folder, name)] as const)
    );
    return [
      { path: FOLDER, source },
      ...new Map(files).entries().map(([name, file]) => ({ path: `${FOLDER}/${name}`, source: file, mayGo: true })),
    ];
  },

  // Nothing to check: each file is verified against the hash in its name on use, and fetched again if it is damaged.
  check() {},
};

/**
 * Prepares a backup without the node's keys in `scratch`. No other node may be able to read the variables of a service
 * without placement, so the backup gets a key of its own that opens them, and no secret. Returns the settings that it
 * opens whole.
 */
export function unlockVariables(scratch: string): Set<string> {
  const services = pinnedServicesIn(recordsFile());
  if (services.size === 0 || !existsSync(sealedFolder())) return new Set();
  const folders = { from: sealedFolder(), to: join(scratch, FOLDER) };
  mkdirSync(folders.to, { mode: 0o700 });
  return grantVariables(folders, services, SealKey.load(keysDirectory()), SealKey.load(folders.to));
}

/** Seals the variables of `unlockVariables` in the unpacked backup `stage` for this node, and deletes their key. */
export function lockVariables(stage: string): void {
  const folder = join(stage, FOLDER);
  if (!existsSync(join(folder, SEAL_KEY_FILE))) return;
  takeBackupGrants(folder, SealKey.load(folder), SealKey.load(keysDirectory()));
  rmSync(join(folder, SEAL_KEY_FILE));
}
