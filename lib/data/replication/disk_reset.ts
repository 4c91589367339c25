/** Looks for proof that a node which is about to own the data has booted from an older image of its disk. */
import { Notifier, SECOND } from "../../base/mod.ts";
import { firstVerdict, followersIn } from "./follower_points.ts";
import { firstUnusedEpoch, isReserved, type OwnerRecord, type StoredRecord } from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";
import { isBehindRecord } from "./progress.ts";
import { isUnsent } from "./sent_log.ts";

/** How long an owner waits for proof. A follower that answers later keeps its history, so the wait can be short. */
const ASK_MS_MAX = 1 * SECOND;

/** What shows that the disk has gone back: the store or a follower knows of something that this disk once had. */
type Proof = "no proof" | "lost progress" | "lost epoch" | "lost reservation change" | "lost batch";

/**
 * Takes this copy out of the in-sync set if its disk has provably gone back, and returns whether it did. A takeover then
 * prefers any other copy, and keeps the files that it leaves out. The follower must be paused.
 */
export async function retireIfReset(ports: ReplicaPorts, stored: StoredRecord | undefined): Promise<boolean> {
  const { disk } = ports;
  // The image may be older than the reservation, or the store may be silent, so either record counts.
  const reserved = [stored?.record, disk.state?.reservation?.record].filter((one) => !!one).filter(isReserved);
  const proof = reserved.length > 0 ? await checkReserved(ports, stored, reserved) : await checkLeased(ports, stored);
  if (proof === "no proof" || !disk.isIntact()) return false;
  const { dataId, fence } = disk.state!;
  // Leased data fails over by itself and keeps its history, so another value would be reported as a fork.
  const history = reserved.length > 0 ? 0 : disk.state!.history;
  const id = ports.randomId();
  await disk.save({ id, dataId, history, epoch: 0, fence, role: "owner", isForced: false, isReset: true });
  ports.log(`warn: this node's disk has gone back to an earlier state (${proof}), so it may not own the data`);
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

/** The owner of reserved data logs each batch before it sends it. `records` has the store's record first. */
async function checkReserved(
  ports: ReplicaPorts,
  stored: StoredRecord | undefined,
  records: OwnerRecord[],
): Promise<Proof> {
  const own = ports.disk.state?.reservation?.record;
  if (own !== undefined && stored !== undefined && isStoreAhead(stored, own)) return "lost reservation change";
  return await firstVerdict(ports, records.flatMap(followersIn), ASK_MS_MAX, (position, node): Proof | undefined => {
    if (isUnsent(ports.disk.sent, position)) return "lost batch";
    // A follower that has left the set may merely lack the lost batches, so its answer clears nothing.
    return followersIn(records[0]!).includes(node) ? "no proof" : undefined;
  }) ?? "no proof";
}

/** The store knows how far each copy of leased data has come. An owner stores its epoch before it contacts a follower. */
async function checkLeased(ports: ReplicaPorts, stored: StoredRecord | undefined): Promise<Proof> {
  // A worker that has survived its agent shows that the machine has not booted.
  if (stored?.record === undefined || ports.isRunning()) return "no proof";
  const { record, revision } = stored;
  if (await isBehindRecord(ports.disk, record)) return "lost progress";
  const unused = firstUnusedEpoch(record, ports.disk.state);
  if (unused === undefined || record.inSync.length < 2) return "no proof";
  // A claim alone proves nothing, since a crash may follow it before the disk has the epoch.
  if (record.phase === "released" && record.epoch >= unused) return "lost epoch";
  const isAhead = await firstVerdict(ports, followersIn(record), ASK_MS_MAX, ({ epoch }) => epoch >= unused);
  // A follower is also ahead if another node has just taken over, which changes the revision.
  return isAhead && (await ports.store.read()).revision === revision ? "lost epoch" : "no proof";
}

/** An owner stores a hand-over or a reserved epoch on its disk first. An only copy may go back: nothing is newer. */
function isStoreAhead({ store, record }: StoredRecord, own: OwnerRecord): boolean {
  if (record?.store !== store || record.history !== own.history) return false;
  return record.owner !== own.owner || (isReserved(record) && record.epoch > own.epoch && record.waiver === null);
}
