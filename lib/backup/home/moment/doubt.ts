import { nameList } from "../../../base/mod.ts";
import { databaseOf } from "../../../data/watch/mod.ts";
import type { LiveFolder } from "./data_sources.ts";

/** The changes of a folder while a backup read it. The paths are relative to the folder. */
export interface Reading {
  /** The files that were written, created or removed between the beginning and the end. */
  readonly changed: readonly string[];
  /** The SQLite databases of which the backup has a snapshot. */
  readonly databases: ReadonlySet<string>;
  /** The files that changed while they themselves were read, and have no snapshot. */
  readonly torn: readonly string[];
}

/** Returns why a service may not start from its files in the backup; undefined if they are as of one moment. */
export function doubtOf({ kind, obstacle }: LiveFolder, reading: Reading): string | undefined {
  if (kind === "role") return undefined;
  if (kind === "partial") return `this node's copy may be incomplete, and ${obstacle}. Back up the owner of its data`;
  const unsound = kind === "follower" ? reading.changed : filesOfSeveralMoments(reading);
  if (unsound.length === 0) return undefined;
  const what = `${nameList(unsound.toSorted()).toWellFormed()} changed while its files were read one by one`;
  if (obstacle !== undefined) return `${what}, because ${obstacle}`;
  return `${what}. Stop it during the backup, or give it [cell.data]`;
}

/** The warning of both `cell backup` and `cell restore`. */
export function doubtText(service: string, doubt: string): string {
  return `${service} may not start from this backup: ${doubt}`;
}

function filesOfSeveralMoments({ changed, databases, torn }: Reading): readonly string[] {
  const isOfDatabase = (path: string): boolean => databases.has(path) || databases.has(databaseOf(path) ?? path);
  const plain = changed.filter((path) => !isOfDatabase(path));
  // Reading a database changes its -shm file, so that is no sign of a write.
  const written = changed.filter((path) => isOfDatabase(path) && !path.endsWith("-shm"));
  // Each SQLite database starts from any state of its own, so all of them count as one file.
  const count = plain.length + Math.min(written.length, 1);
  // If a single file has changed, each of its states is a state of the whole folder.
  return count > 1 ? [...plain, ...written] : torn;
}
