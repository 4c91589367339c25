import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { createFile, replaceFile } from "../../host/sys/mod.ts";

/**
 * Which store the members of this machine belong to: a file in the folder of their service. A restored machine has none: the
 * others may have gone on to another store since the backup.
 */
export interface StoreRecord {
  /** The store's id, made when it was founded. */
  readonly group: string;
  /** The member that founds it; absent when that is done, and where it was founded elsewhere. */
  readonly founder?: string;
  /** A snapshot is being restored, or that was interrupted: no member may run. */
  readonly isRestoring?: true;
  /** The store that clients use instead, since this machine has joined a cluster that has one. */
  readonly replacedBy?: string;
}

const FILE = `store${HERE_SUFFIX}`;

/** Undefined while they belong to none. */
export function readStoreRecord(folder: string): StoreRecord | undefined {
  return tolerating(["ENOENT"], () => JSON.parse(readFileSync(join(folder, FILE), "utf8")) as StoreRecord);
}

/** Decides for a store, unless another process of this machine was first: gives the one that counts. */
export function decideStore(folder: string, record: StoreRecord): StoreRecord {
  createFile(join(folder, FILE), textOf(record));
  return readStoreRecord(folder)!;
}

/** Decides for another store than before. */
export function replaceStore(folder: string, record: StoreRecord): void {
  replaceFile(join(folder, FILE), textOf(record));
}

/** The founder has its log: from now on only that counts. */
export function noteFounded(folder: string, group: string): void {
  replaceStore(folder, { group });
}

/** Clients use another store than `group` from now on; undefined: that one again. */
export function noteReplacement(folder: string, group: string, replacedBy: string | undefined): void {
  // Another process of this machine has gone over to a successor.
  if (readStoreRecord(folder)?.group !== group) return;
  replaceStore(folder, { group, ...(replacedBy === undefined ? {} : { replacedBy }) });
}

/** The members of this machine belong to no store any more. */
export function forgetStore(folder: string): void {
  rmSync(join(folder, FILE), { force: true });
}

function textOf(record: StoreRecord): string {
  return `${JSON.stringify(record)}\n`;
}
