import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import {
  areSealedFor,
  grantAll,
  grantVariables,
  SEAL_KEY_FILE,
  SealKey,
  takeBackupGrants,
} from "../../../fleet/artifacts/mod.ts";
import { home, keysDirectory, sealedFolder } from "../../../host/home/mod.ts";
import type { BackupStore } from "./store_interface.ts";

const FOLDER = "sealed";
/** The folder of a backup with second copies of the settings, which the backup's key opens. */
const FOR_KEY = `${FOLDER}/for-backup-key`;

/** Returns the backup's key, or undefined if the user wants a restore without the secrets. */
export type SecretsKey = () => Promise<SealKey | undefined>;

/** Secrets and the variables of services, saved in encrypted form. Decrypting them needs the node's keys, or the backup's. */
export const SEALED: BackupStore = {
  names: [FOLDER],

  entries(scratch) {
    const source = sealedFolder();
    if (!existsSync(source)) return [];
    const filesIn = (root: string, folder: string): [string, string][] =>
      (existsSync(join(root, folder)) ? readdirSync(join(root, folder)) : []).filter((name) => !name.startsWith("."))
        .map((name) => [`${folder}/${name}`, join(root, folder, name)]);
    // The files of `unlockVariables` come later, and so replace those of the home.
    const files = new Map([...filesIn(home(), FOLDER), ...filesIn(scratch, FOLDER), ...filesIn(scratch, FOR_KEY)]);
    return [{ path: FOLDER, source }, ...files.entries().map(([path, file]) => ({ path, source: file, mayGo: true }))];
  },

  // Nothing to check: each file is verified against the hash in its name on use, and fetched again if it is damaged.
  check() {},
};

/**
 * Prepares a backup without the node's keys in `scratch`. It gets a key of its own that opens the variables, and no secret.
 * Returns the settings that this key opens whole.
 */
export function unlockVariables(scratch: string): Set<string> {
  if (!existsSync(sealedFolder())) return new Set();
  const folders = { from: sealedFolder(), to: join(scratch, FOLDER) };
  mkdirSync(folders.to, { mode: 0o700 });
  return grantVariables(folders, SealKey.load(keysDirectory()), SealKey.load(folders.to));
}

/** Adds the secrets to a backup of `unlockVariables`, sealed for the owner of `publicKey`. */
export function sealSecrets(scratch: string, publicKey: Uint8Array): void {
  grantAll({ from: sealedFolder(), to: join(scratch, FOR_KEY) }, SealKey.load(keysDirectory()), publicKey);
}

/**
 * Seals the secrets of `sealSecrets` in the unpacked backup `stage` for this node. The node that has saved them needs no
 * key. Returns a warning if they stay closed. Throws PERMISSION_DENIED for a wrong key.
 */
export async function takeSecrets(stage: string, keyOf: SecretsKey): Promise<string[]> {
  const folder = join(stage, FOR_KEY);
  if (!existsSync(folder)) return [];
  const node = SealKey.load(keysDirectory());
  const isOwn = areSealedFor(join(stage, FOLDER), node.publicKey);
  const key = isOwn ? undefined : await keyOf();
  if (key !== undefined) {
    if (!areSealedFor(folder, key.publicKey)) {
      throw new CellError(
        "PERMISSION_DENIED",
        "the key is wrong. It needs the CELL_BACKUP_KEY with which the file was saved, or else the key that " +
          "the cluster's backup had at that time",
      );
    }
    takeBackupGrants(folder, key, node);
    for (const name of readdirSync(folder)) renameSync(join(folder, name), join(stage, FOLDER, name));
  }
  rmSync(folder, { recursive: true });
  return isOwn || key !== undefined
    ? []
    : ["without the key, the services lack their secrets. Set them with cell secret set"];
}

/** Seals the variables of `unlockVariables` in the unpacked backup `stage` for this node, and deletes their key. */
export function lockVariables(stage: string): void {
  const folder = join(stage, FOLDER);
  if (!existsSync(join(folder, SEAL_KEY_FILE))) return;
  takeBackupGrants(folder, SealKey.load(folder), SealKey.load(keysDirectory()));
  rmSync(join(folder, SEAL_KEY_FILE));
}
