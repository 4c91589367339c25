/**
 * The operations with which a node claims a service's data by changing its ownership record in the Raft store. They run
 * only while the node is not acting as the owner. All pass on the errors of the store and the disk.
 */
import { CellError } from "../../base/mod.ts";
import type { ClaimBasis } from "./core/mod.ts";
import {
  type Claim,
  type CopyState,
  firstRecord,
  firstUnusedEpoch,
  isFailover,
  isIrreplaceable,
  isReserved,
  NO_STORE,
  type OwnerRecord,
  resumed,
  type StoredRecord,
  takenOver,
  TORN_PROBLEM,
  withFailover,
} from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";
import { positionOf } from "./progress.ts";
import { reservationOf } from "./reservation.ts";

const SKIPPED_EPOCHS = 1000;

/** Returns the record of this node's next epoch as the owner. Only a claim on the store's record writes to the store. */
export async function beginEpoch(ports: ReplicaPorts, basis: ClaimBasis): Promise<Claim> {
  switch (basis.kind) {
    case "record":
      return await claim(ports, basis.stored, basis.isConfirmed);
    case "reservation":
      return { record: onThisNode(ports, resumed(basis.reservation.record)), revision: 0 };
    case "takeover": {
      const state = ports.disk.state!;
      const record = firstRecord(NO_STORE, { ...state, epoch: state.epoch + 1 }, ports.nodeId());
      return { record, revision: undefined };
    }
  }
}

/** Claims ownership by raising the epoch, or by making this node's files the initial data. `whyNoOwner` must allow it. */
async function claim(ports: ReplicaPorts, stored: StoredRecord, isConfirmed: boolean): Promise<Claim> {
  const { disk, nodeId } = ports;
  if (stored.record !== undefined && stored.record.phase !== "detached") {
    const { id, epoch } = disk.state!;
    // The store may have missed the last epochs of reserved data.
    const isBehind = isReserved(stored.record) && stored.record.epoch < epoch;
    const record = isBehind ? { ...stored.record, epoch, reservedEpoch: epoch } : stored.record;
    const unusedEpoch = firstUnusedEpoch(record, disk.state);
    const next = takenOver(record, id);
    const from = isFailover(record, disk.state!) ? positionOf(disk.state!, await disk.position()) : undefined;
    const noted = from === undefined ? next : withFailover(next, from, isConfirmed);
    return { ...await swap(ports, stored, onThisNode(ports, noted)), unusedEpoch };
  }
  const dataId = stored.record?.dataId ?? disk.state?.dataId ?? ports.randomId();
  // Reuse the id of this node's data copy, because an earlier write of the ownership record with that id may still
  // reach the Raft store.
  const id = disk.isIntact() ? disk.state!.id : ports.randomId();
  const state = {
    id,
    dataId,
    history: 0,
    epoch: disk.state?.epoch ?? 0,
    fence: 0,
    role: "detached",
    isForced: false,
  } as const;
  await disk.save(state);
  const epoch = firstEpoch(ports, stored.record?.epoch ?? 0);
  return await swap(ports, stored, firstRecord(stored.store, { ...state, history: epoch, epoch }, nodeId()));
}

/** Returns the state of this node's copy as the owner. */
export function ownerState({ disk }: ReplicaPorts, { record, revision }: Claim, fence: number): CopyState {
  const { dataId, history, epoch, owner: id } = record;
  const before = reservationOf(disk);
  return {
    id,
    dataId,
    history,
    epoch,
    fence,
    role: "owner",
    isForced: revision === undefined,
    isIrreplaceable: isIrreplaceable(record),
    mayBeTorn: disk.state?.mayBeTorn,
    reservation: before && { ...before, record },
  };
}

/**
 * Makes this node's files the service's authoritative data, whatever their state, for `cell data takeover`. `known` has
 * the highest epoch and fencing token of all copies; the new ones exceed them. Throws FAILED_PRECONDITION if the files
 * may be torn.
 */
export async function force(ports: ReplicaPorts, known: Pick<CopyState, "epoch" | "fence">): Promise<void> {
  const { disk, randomId } = ports;
  if (disk.isIntact() && disk.state!.mayBeTorn) {
    const advice = "Start another node that has a copy, and choose it with --from. If all of them are lost, " +
      "move this node's data folder away and take over. Then restore a backup, " +
      "or push that folder if PRAGMA integrity_check finds its databases sound";
    throw new CellError("FAILED_PRECONDITION", `this copy cannot take over: ${TORN_PROBLEM}. ${advice}`);
  }
  const epoch = firstEpoch(ports, known.epoch);
  const fence = Math.max(known.fence, disk.state?.fence ?? 0) + 1;
  // Choose a new data id if the data folder was deleted or replaced, so that its files are not mistaken for the data in
  // the service's backup.
  const dataId = disk.isIntact() ? disk.state!.dataId : randomId();
  await disk.save({ id: randomId(), dataId, history: epoch, epoch, fence, role: "released", isForced: true });
}

/** Records a manual takeover in the store, unless the store has a later one. */
export async function recordTakeover(ports: ReplicaPorts, stored: StoredRecord): Promise<void> {
  const state = ports.disk.state!;
  if ((stored.record?.epoch ?? 0) < state.epoch) {
    await swap(ports, stored, firstRecord(stored.store, state, ports.nodeId()));
  }
  await ports.disk.save({ ...state, isForced: false });
}

/**
 * Records in the store that the service has run on this node without replication, which makes the other copies
 * outdated.
 */
export async function recordDetachment(ports: ReplicaPorts, stored: StoredRecord): Promise<void> {
  const { record } = stored;
  if (record === undefined || record.owner !== ports.disk.state!.id || record.phase === "detached") return;
  await swap(ports, stored, {
    ...record,
    inSync: record.inSync.filter(({ id }) => id === record.owner),
    isComplete: true,
    phase: "detached",
  });
}

/**
 * Returns the first epoch for data that is new or was taken over manually. It must exceed the epochs of unreachable
 * copies, so it skips many epochs, or uses the current time if that is larger.
 */
function firstEpoch({ disk, clock }: ReplicaPorts, known: number): number {
  return Math.max(Math.max(known, disk.state?.epoch ?? 0) + SKIPPED_EPOCHS, Math.floor(clock.wallMs()));
}

/** Updates the node id of the owner's copy, because the id changes when a machine rejoins the cluster. */
function onThisNode({ nodeId }: ReplicaPorts, record: OwnerRecord): OwnerRecord {
  return {
    ...record,
    inSync: record.inSync.map(({ id, node }) => ({ id, node: id === record.owner ? nodeId() : node })),
  };
}

async function swap({ store }: ReplicaPorts, stored: StoredRecord, record: OwnerRecord): Promise<Claim> {
  const revision = await store.swap(stored.revision, record);
  if (revision === undefined) throw new CellError("ABORTED", "the store's record has changed meanwhile");
  return { record, revision };
}
