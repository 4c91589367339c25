import { mkdirSync, readSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { COPY_ID_FILE, readJson } from "../../host/home/mod.ts";
import { replaceFile, syncPath } from "../../host/sys/mod.ts";
import { openToRead } from "../changes/mod.ts";
import type { CopyState, Position } from "../replication/mod.ts";
import { removeSpare, replaceWithSpare } from "./spare_file.ts";

/** The file in the data folder that holds the copy's id. Backups exclude it. */
export const ID_FILE: string = COPY_ID_FILE;
const FORMAT = 1;

/** The content of `state.json`. */
export interface StoredCopy extends CopyState {
  /**
   * The replication position of a follower's synced files, not counting its journal. Undefined while the files are
   * inconsistent.
   */
  readonly position?: Position | undefined;
  readonly journalSalt?: number;
  /** The `exclude` patterns when this node became the owner. After a crash it does not know the service's settings. */
  readonly exclude?: readonly string[];
  /** The folder in which to set aside the files that the next batch changes. */
  readonly setAsideIn?: string | undefined;
}

/**
 * Reads `state.json`. Returns undefined if it is missing or damaged. The folder then does not count as a copy, and its
 * files are set aside before they change.
 */
export function readCopyState(metaFolder: string): StoredCopy | undefined {
  return readJson(
    join(metaFolder, "state.json"),
    (json: StoredCopy & { format: number }) =>
      json.format === FORMAT && typeof json.id === "string" && Number.isSafeInteger(json.epoch) ? json : undefined,
  );
}

/**
 * Writes the id file and `state.json`. After a crash between the two, their ids differ and the copy counts as out of
 * sync. An owner keeps a spare block for this write: its answers wait until it has recorded the loss of a follower, so
 * the write must succeed on a full disk.
 */
export function writeCopyState(metaFolder: string, dataFolder: string, state: StoredCopy): void {
  makeMetaFolder(metaFolder);
  if (idIn(dataFolder) !== state.id) {
    rmSync(join(dataFolder, ID_FILE), { recursive: true, force: true });
    replaceFile(join(dataFolder, ID_FILE), state.id);
    syncPath(dirname(dataFolder));
  }
  replaceWithSpare(
    join(metaFolder, "state.json"),
    JSON.stringify({ format: FORMAT, ...state }),
    state.role === "owner",
  );
}

/** Removes `state.json`. */
export function removeCopyState(metaFolder: string): void {
  const path = join(metaFolder, "state.json");
  rmSync(path, { recursive: true, force: true });
  removeSpare(path);
}

/** Reads the copy's id from a data folder. It allows for a service that has replaced the file with anything else. */
export function idIn(dataFolder: string): string | undefined {
  return orElse(() => {
    using file = openToRead(join(dataFolder, ID_FILE));
    const bytes = Buffer.allocUnsafe(64);
    return bytes.toString("latin1", 0, readSync(file.fd, bytes));
  }, undefined);
}

/** Durably creates the folder for a copy's state, unless it exists. */
export function makeMetaFolder(metaFolder: string): void {
  if (mkdirSync(metaFolder, { recursive: true, mode: 0o700 }) !== undefined) {
    for (const folder of [dirname(metaFolder), dirname(dirname(metaFolder))]) syncPath(folder);
  }
}
