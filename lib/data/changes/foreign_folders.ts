/**
 * A folder is *foreign* if another disk is mounted there, or if it holds files that the agent cannot delete. A follower
 * keeps such a folder although it is excluded: deleting it would empty a disk of that node, or fail in every replay.
 */
import type { BigIntStats } from "node:fs";
import { isWithin } from "./change.ts";
import type { FileTable } from "./file_table.ts";

/** Whether a folder is on another device than the data folder, or belongs to another user. */
export function isForeign({ dev, uid }: BigIntStats, device: bigint): boolean {
  return dev !== device || ![0, Number(uid)].includes(process.geteuid!());
}

/** Whether a path of a table is a foreign folder, lies in one, or has one below it. */
export function touchesForeignFolder({ foreignFolders }: FileTable, path: string): boolean {
  return isWithin(foreignFolders, path) || foreignFolders.values().some((folder) => folder.startsWith(`${path}/`));
}
