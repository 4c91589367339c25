import { closeSync, constants, mkdirSync, openSync, readSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { HERE_SUFFIX, readJson, writeJson } from "../../host/home/mod.ts";
import { replaceFile, syncPath } from "../../host/sys/mod.ts";
import type { CopyState, Position } from "../replication/mod.ts";

/** Holds the copy's id in the data folder. No backup has it, and it goes when the folder is deleted. */
export const ID_FILE = `.copy${HERE_SUFFIX}`;
const FORMAT = 1;

/** The content of `state.json`. */
export interface StoredCopy extends CopyState {
  /** Of a follower's synced files, before its journal. Undefined while they are no consistent state. */
  readonly position?: Position | undefined;
  readonly journalSalt?: number;
  /** The name of the folder that gets the files which the next batch changes. */
  readonly setAsideIn?: string | undefined;
}

/** Undefined if the file is missing or damaged: the folder then is no copy, and its files are set aside before they change. */
export function readCopyState(metaFolder: string): StoredCopy | undefined {
  return readJson(
    join(metaFolder, "state.json"),
    (json: StoredCopy & { format: number }) =>
      json.format === FORMAT && typeof json.id === "string" && Number.isSafeInteger(json.epoch) ? json : undefined,
  );
}

/** A crash between the two files leaves ids that differ, and so a copy that is out of sync. */
export function writeCopyState(metaFolder: string, dataFolder: string, state: StoredCopy): void {
  if (mkdirSync(metaFolder, { recursive: true, mode: 0o700 }) !== undefined) {
    for (const folder of [dirname(metaFolder), dirname(dirname(metaFolder))]) syncPath(folder);
  }
  if (idIn(dataFolder) !== state.id) {
    rmSync(join(dataFolder, ID_FILE), { recursive: true, force: true });
    replaceFile(join(dataFolder, ID_FILE), state.id);
    syncPath(dirname(dataFolder));
  }
  writeJson(join(metaFolder, "state.json"), { format: FORMAT, ...state });
}

/** The id that a data folder has. Its service may have put anything in the file's place. */
export function idIn(dataFolder: string): string | undefined {
  return orElse(() => {
    const fd = openSync(join(dataFolder, ID_FILE), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const bytes = Buffer.allocUnsafe(64);
      return bytes.toString("latin1", 0, readSync(fd, bytes));
    } finally {
      closeSync(fd);
    }
  }, undefined);
}
