/**
 * The store's note of how far each in-sync copy has come. Every entry was on that copy's disk before the store got it, so
 * a copy that is behind its own entry has gone back. Being behind another copy proves nothing, because batches in flight
 * make copies differ after any crash.
 */
import { SECOND } from "../../base/mod.ts";
import type { CopyLink } from "./copy_link.ts";
import {
  type CopyState,
  type Failover,
  isUnconfirmed,
  type LostWrites,
  type OwnerRecord,
  type Position,
  type Progress,
  successorOf,
} from "./owner_record.ts";
import type { CopyDisk } from "./ports.ts";

/** A busy owner writes to the store this often. A younger image is left to `standing.ts`. */
export const PROGRESS_MS: number = 10 * SECOND;

/** Returns the record's `progress` with the batches that the followers have stored since. */
export function followersProgress(
  { inSync, progress }: OwnerRecord,
  links: readonly Pick<CopyLink, "id" | "stored">[],
): OwnerRecord["progress"] {
  return Object.fromEntries(inSync.flatMap(({ id }) => {
    const entry = links.find((link) => link.id === id)?.stored ?? progress?.[id];
    return entry === undefined ? [] : [[id, entry] as const];
  }));
}

/** Whether this copy is behind its entry in the record. An only copy may go back: nothing is newer. */
export async function isBehindRecord(disk: CopyDisk, record: OwnerRecord | undefined): Promise<boolean> {
  // Read the position first, because that gives a damaged copy a new id.
  const position = await disk.position();
  const { state } = disk;
  if (state === undefined || record?.history !== state.history || record.inSync.length < 2) return false;
  const entry = record.progress?.[state.id];
  if (entry === undefined) return false;
  const own = state.role === "follower" ? position : { epoch: state.epoch, counter: state.ticket ?? 0 };
  return own === undefined || isBefore(own, entry);
}

/** Judges a copy that is about to follow, or to be removed. `position` is that of `CopyDisk.position`. */
export function lostWritesOf(
  state: CopyState,
  position: Position | undefined,
  { history, failovers = [] }: Pick<OwnerRecord, "history" | "failovers">,
): LostWrites {
  const own = positionOf(state, position);
  if (own === undefined || history !== state.history) return "none";
  const later = failovers.filter(({ epoch }) => epoch > own.epoch);
  const hasGoneBack = (failover: Failover): boolean => {
    const seen = state.progress?.[successorOf(failover)];
    return seen !== undefined && isBefore(failover.from, seen);
  };
  if (later.some(hasGoneBack)) return "proven";
  return later.some((failover) => isUnconfirmed(failover) && !isBefore(own, failover.from)) ? "possible" : "none";
}

/** Returns a follower's `position`, or one after all batches of a former owner's epoch. */
export function positionOf({ role, epoch }: CopyState, position: Position | undefined): Position | undefined {
  return role === "follower" ? position : { epoch, counter: Number.MAX_SAFE_INTEGER, checksum: "" };
}

/** Orders two positions of one history. */
export function isBefore(one: Progress, other: Progress): boolean {
  return (one.epoch - other.epoch || one.counter - other.counter) < 0;
}
