/** The steps with which a node gives up its ownership, or its copy. They pass on the errors of the store and the disk. */
import { SLOW_MS } from "./copy_link.ts";
import type { Follower } from "./follower.ts";
import type { Owner } from "./owner.ts";
import type { StoredRecord } from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";
import { lostWritesOf } from "./progress.ts";
import { isUnrecorded } from "./recorded_spans.ts";

/** Closes an owner whose program has ended, and syncs its files. Returns whether the copies have the last writes. */
export async function release(owner: Owner, onEnd: () => Promise<void>): Promise<boolean> {
  const { ports, ports: { disk } } = owner;
  const mayReachCopies = (): boolean => disk.isIntact() && !owner.isSuperseded && ports.fence() === owner.header.fence;
  const isTransferring = (): boolean =>
    owner.links.values().some(({ error, table }) => error === undefined && table === undefined);
  let isSynced = false;
  if (mayReachCopies() && await owner.capture.onProgramEnd().then(() => true, () => false)) {
    do isSynced = await owner.sync(2 * SLOW_MS).then(() => true, () => false); while (
      !isSynced && owner.record.hasUnprotected && mayReachCopies() && isTransferring()
    );
  }
  await onEnd();
  const hasAllFiles = isSynced && owner.capture.unprotected.length === 0;
  const table = owner.close();
  if (!disk.isIntact()) return false;
  if (isSynced) await owner.silentCopies.saveChecksums();
  // Sync the files before marking the copy as released. If the sync fails, the copy's stored role stays "owner", so
  // after a power cut the node knows that it may have lost writes.
  await owner.capture.syncToDisk();
  if (owner.hasLostSync) return false;
  owner.capture[Symbol.dispose]();
  await disk.release(hasAllFiles ? table : undefined);
  return isSynced;
}

/** Removes this node's copy if the other nodes do not need it. */
export async function discardIfSurplus(ports: ReplicaPorts, follower: Follower, stored: StoredRecord): Promise<void> {
  const { disk, store } = ports;
  const { id, role, history, epoch } = disk.state!;
  const { record } = stored;
  // Delete this copy only if live nodes have a complete set of copies without it. Even an outdated or damaged copy
  // may be the last one.
  const isSurplus = record?.isComplete && record.store === stored.store && record.epoch >= epoch &&
    record.inSync.every((copy) => copy.id !== id && copy.node !== ports.nodeId() && ports.hasLiveCopy(copy.node));
  if (!isSurplus || follower.hasOwner || ports.isRunning()) return;
  using _paused = await follower.pause();
  // A copy that cannot be read, as on a full disk, is given up all the same.
  const position = await disk.position().catch(() => undefined);
  const hasLostWrites = position !== undefined &&
    (isUnrecorded(record, position) || lostWritesOf(disk.state!, position, record) !== "none");
  // Discard the copy only if its record in the store is unchanged, because an owner may have begun to replicate to
  // this node since the store was read.
  if ((await store.read()).revision === stored.revision) {
    await disk.discard(role !== "follower" || history !== record.history || hasLostWrites);
  }
}
