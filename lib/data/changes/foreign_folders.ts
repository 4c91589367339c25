/**
 * A folder is *foreign* if another disk is mounted there, or if it holds files that the agent cannot delete. A follower
 * keeps such a folder although it is excluded: deleting it would empty a disk of that node, or fail in every replay.
 */
import type { BigIntStats } from "node:fs";
import { parentOf } from "./change.ts";
import type { FileTable } from "./file_table.ts";

/** Whether a folder is on another device than the data folder, or belongs to another user. */
export function isForeign({ dev, uid }: BigIntStats, device: bigint): boolean {
  return dev !== device || ![0, Number(uid)].includes(process.geteuid!());
}

/** Whether a table has a foreign folder at this path. */
function isForeignFolder(table: FileTable, path: string): boolean {
  const entry = table.entries.get(path);
  return entry?.kind === "folder" && entry.isForeign === true;
}

/** Whether a path of a table is a foreign folder, lies in one, or has one below it. */
export function touchesForeignFolder(table: FileTable, path: string): boolean {
  for (let above = parentOf(path); above !== ""; above = parentOf(above)) {
    if (isForeignFolder(table, above)) return true;
  }
  return hasForeignFolder(table, path);
}

function hasForeignFolder(table: FileTable, path: string): boolean {
  if (table.entries.get(path)?.kind !== "folder") return false;
  return isForeignFolder(table, path) ||
    table.entries.values(`${path}/`).some((entry) => entry.kind === "folder" && entry.isForeign === true);
}
