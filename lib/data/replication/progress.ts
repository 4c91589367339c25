/**
 * The store's note of how far each in-sync copy has come. Every entry was on that copy's disk before the store got it, so
 * a copy that is behind its own entry has gone back. Copies are never compared with each other, because batches in flight
 * make them differ after any crash.
 */
import { SECOND } from "../../base/mod.ts";
import type { CopyLink } from "./copy_link.ts";
import type { CopyState, OwnerRecord, Progress } from "./owner_record.ts";
import type { CopyDisk, SessionHeader } from "./ports.ts";

/** A busy owner writes to the store this often. An image that is younger at the owner's crash may go unnoticed. */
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

/** Whether a follower has taken over after a former owner, with less than that owner had seen on the follower's disk. */
export function hasSuccessorGoneBack(former: CopyState, { history, failovers = [] }: SessionHeader): boolean {
  return history === former.history && failovers.some(({ copy, epoch, from }) => {
    const entry = former.progress?.[copy];
    return epoch > former.epoch && entry !== undefined && isBefore(from, entry);
  });
}

function isBefore(one: Progress, other: Progress): boolean {
  return (one.epoch - other.epoch || one.counter - other.counter) < 0;
}
