import type { BigIntStats } from "node:fs";
import { attributesOf, type FileTable, identityOf, type TableEntry } from "../changes/mod.ts";
import { isKeyPath } from "../watch/mod.ts";
import { stampOf } from "./file_stamp.ts";
import type { InitialEntry, TrackedFile } from "./tracked_file.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

/** Gives a file the hashes of its entry. Returns undefined if readers have to look at the path anyway. */
export function adoptKnown(
  tracked: TrackedFolder,
  file: TrackedFile,
  entry: TableEntry,
  found: BigIntStats,
): InitialEntry | undefined {
  if (entry.kind === "file" && found.isFile() && Number(found.size) === entry.size) {
    file.adopt({ size: entry.size, blockBytes: entry.blockBytes, hashes: entry.hashes.slice(), stamp: stampOf(found) });
    tracked.noteInode(file, Number(found.ino));
    // A database may have a log. Keys can be too many to ask each, so `PreparedCapture` notes their logs as it lists them.
    if ((file.isDatabase && !isKeyPath(file.path)) || found.nlink > 1n) return undefined;
  } else if (entry.kind !== "folder" || !found.isDirectory()) return undefined;
  const isAsKnown = entry.attributes === undefined || areEqual(entry.attributes, attributesOf(found));
  return isAsKnown ? { entry, identity: identityOf(found) } : undefined;
}

/** Whether a copy has this entry. */
export function hasEntry({ entries, hardLinks }: FileTable, ours: TableEntry): boolean {
  const theirs = entries.get(ours.path);
  if (theirs?.kind !== ours.kind || hardLinks.namesOf(ours.path).size > 0) return false;
  if (!areEqual(ours.attributes, theirs.attributes)) return false;
  if (ours.kind !== "file" || theirs.kind !== "file") return true;
  return ours.size === theirs.size && ours.sum === theirs.sum && ours.mode === theirs.mode;
}

function areEqual(one: TableEntry["attributes"], other: TableEntry["attributes"]): boolean {
  return one !== undefined && one.mode === other?.mode && one.modifiedNs === other.modifiedNs;
}
