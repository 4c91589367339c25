/** Finds out whether a node that is about to own the data has booted from an older image of its disk. */
import { Notifier, SECOND } from "../../base/mod.ts";
import { firstUnusedEpoch, isReserved, type OwnerRecord, type Position, type StoredRecord } from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";
import { isBehindRecord } from "./progress.ts";
import { isUnsent } from "./sent_log.ts";

/** How long an owner waits for evidence. A follower that answers later keeps its history, so the wait can be short. */
const ASK_MS_MAX = 1 * SECOND;

/**
 * Takes this copy out of the in-sync set if the store or a follower proves a reset, and returns whether it did. A
 * takeover then prefers any other copy, and keeps the files that it leaves out. The follower must be paused.
 */
export async function retireIfReset(ports: ReplicaPorts, stored: StoredRecord | undefined): Promise<boolean> {
  const { disk } = ports;
  const own = disk.state?.reservation?.record;
  const records = [stored?.record, own].flatMap((record) => record && isReserved(record) ? [record] : []);
  const isReset = records.length === 0
    ? stored && !ports.isRunning() && (await isBehindRecord(disk, stored.record) || await lacksOwnEpoch(ports, stored))
    : (own && stored && isStoreAhead(stored, own)) ||
      await isFollowerAhead(ports, records, (point) => isUnsent(disk.sent, point));
  if (!isReset || !disk.isIntact()) return false;
  const { dataId, fence } = disk.state!;
  // After an automatic failover, another history would be reported as a fork.
  const history = records.length === 0 ? disk.state!.history : 0;
  const id = ports.randomId();
  await disk.save({ id, dataId, history, epoch: 0, fence, role: "owner", isForced: false, isReset });
  ports.log("warn: this node's disk has gone back to an earlier state, so it may not own the data");
  return true;
}

/** Makes this copy ask the store again before it owns the data, also after a reboot. The follower must be paused. */
export async function dropExemption(ports: ReplicaPorts): Promise<void> {
  const { clock, disk, store } = ports;
  const stored = disk.state!.reservation && await Promise.race([
    // Without the store, the followers may still know.
    store.read().catch(() => undefined),
    clock.wait(ASK_MS_MAX, new Notifier(), 0).then(() => undefined),
  ]);
  if (await retireIfReset(ports, stored) || !disk.isIntact()) return;
  await disk.save({ ...disk.state!, isForced: false, reservation: undefined });
}

/** An owner stores a hand-over or a reserved epoch on its disk first. An only copy may go back: nothing is newer. */
function isStoreAhead({ store, record }: StoredRecord, own: OwnerRecord): boolean {
  if (record?.store !== store || record.history !== own.history) return false;
  return record.owner !== own.owner || (isReserved(record) && record.epoch > own.epoch && record.waiver === null);
}

/** Whether the last owner has lost an epoch in which it ran. A claim alone proves nothing, since a crash may follow it. */
async function lacksOwnEpoch(ports: ReplicaPorts, { record, revision }: StoredRecord): Promise<boolean> {
  if (record === undefined || record.inSync.length < 2) return false;
  const unused = firstUnusedEpoch(record, ports.disk.state);
  if (unused === undefined) return false;
  if (record.phase === "released" && record.epoch >= unused) return true;
  // A follower is also ahead if another node has just taken over, which changes the revision.
  return await isFollowerAhead(ports, [record], ({ epoch }) => epoch >= unused) &&
    (await ports.store.read()).revision === revision;
}

/** Asks the followers in `records`. One that is in sync by the first record answers for all. */
async function isFollowerAhead(
  ports: ReplicaPorts,
  records: readonly OwnerRecord[],
  isLost: (position: Position) => boolean,
): Promise<boolean> {
  const { clock, disk } = ports;
  const followers = records.map(({ inSync, owner }) => inSync.flatMap(({ id, node }) => id === owner ? [] : [node]));
  const nodes = new Set(followers.flat().filter((node) => node !== ports.nodeId()));
  const decided = new Notifier();
  let isAhead = false;
  void Promise.allSettled([...nodes].map(async (node) => {
    const point = await ports.peer(node).point();
    if (point === undefined || point.history !== disk.state?.history) return;
    isAhead ||= isLost(point);
    if (isAhead || followers[0]!.includes(node)) decided.notify();
  })).then(() => decided.notify());
  await clock.wait(ASK_MS_MAX, decided, 0);
  return isAhead;
}
