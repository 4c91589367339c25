import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { createFile, replaceFile } from "../../host/sys/mod.ts";

/**
 * The file in the service's folder that records which store this machine's members belong to. Backups exclude it,
 * because the cluster may have switched to another store since.
 */
export interface StoreRecord {
  /** The store's id, made when it was founded. */
  readonly group: string;
  /** The member that is founding the store; absent once that is done, or if it was founded on another machine. */
  readonly founder?: string;
  /** A snapshot is being restored, or that was interrupted: no member may run. */
  readonly isRestoring?: true;
  /** The store that clients use instead, since this machine has joined a cluster that has one. */
  readonly replacedBy?: string;
}

const FILE = `store${HERE_SUFFIX}`;

/** Reads the store record; undefined if this machine belongs to no store. */
export function readStoreRecord(folder: string): StoreRecord | undefined {
  return tolerating(["ENOENT"], () => JSON.parse(readFileSync(join(folder, FILE), "utf8")) as StoreRecord);
}

/** Creates the store record, unless another process has already done so. Returns the record that is in effect. */
export function decideStore(folder: string, record: StoreRecord): StoreRecord {
  createFile(join(folder, FILE), textOf(record));
  return readStoreRecord(folder)!;
}

/** Replaces the store record. */
export function replaceStore(folder: string, record: StoreRecord): void {
  replaceFile(join(folder, FILE), textOf(record));
}

/** Records that clients use the store `replacedBy` instead of `group`. Undefined clears that. */
export function noteReplacement(folder: string, group: string, replacedBy: string | undefined): void {
  // Do nothing if another process has meanwhile switched this machine to a different store.
  if (readStoreRecord(folder)?.group !== group) return;
  replaceStore(folder, { group, ...(replacedBy === undefined ? {} : { replacedBy }) });
}

/** Deletes the store record, so that this machine belongs to no store. */
export function forgetStore(folder: string): void {
  rmSync(join(folder, FILE), { force: true });
}

function textOf(record: StoreRecord): string {
  return `${JSON.stringify(record)}\n`;
}
