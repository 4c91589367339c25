/** The file with which a restore tells the next agent, and its own next run, what is left to do. */
import { join } from "node:path";
import type { GrantVersion } from "../../fleet/mod.ts";
import { home, readJson, writeJson } from "../../host/home/mod.ts";
import type { RestorePlan } from "./restore_plan.ts";

const FORMAT = 1;

/** A restore whose files are in place. The command deletes the record when it has reported the result. */
export interface RestoreRecord {
  readonly plan: RestorePlan;
  /** See `RestoreRequest.atMs`. */
  readonly atMs: number | null;
  /** When the files were complete. */
  readonly restoredAtMs: number;
  readonly isDrill: boolean;
  /** The services whose data the agent still has to take over, with the last epoch in their backups. */
  readonly takeovers: readonly { readonly service: string; readonly epoch: number }[];
  /** The removals of grants that the agent has not stored yet. Absent before 0.5.0. */
  readonly removals?: readonly GrantVersion[];
}

/** Whether the agent has done its part, so that the record may go. */
export function isFinishedByAgent({ takeovers, removals = [] }: RestoreRecord): boolean {
  return takeovers.length === 0 && removals.length === 0;
}

/** The record's path in a folder that is laid out like a home. It lies in `keys/`, so that it arrives with the files. */
export function restoreRecordFile(root: string = home()): string {
  return join(root, "keys/restore.json");
}

/** Undefined unless a restore is unfinished. */
export function readRestoreRecord(): RestoreRecord | undefined {
  return readJson(restoreRecordFile(), (json: RestoreRecord & { format: unknown }) => json.format === FORMAT && json) ||
    undefined;
}

/** Replaces the record durably. */
export function writeRestoreRecord(record: RestoreRecord, root?: string): void {
  writeJson(restoreRecordFile(root), { ...record, format: FORMAT });
}
