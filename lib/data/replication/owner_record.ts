/** The store's record of a service's data, and the rules for who may own it. These functions are pure. */
import { dataPolicy, type PolicyKeys } from "../../package/data_policy/mod.ts";

/** The `OwnerRecord.store` of a takeover that the store has not recorded yet. */
export const NO_STORE = "";
/** Why a copy from an older image of the disk may not own the data. */
export const RESET_PROBLEM = "its disk has gone back to an earlier state, and other copies may have later writes";
/** Why a copy that has crashed with `CopyState.mayBeTorn` may not own the data. */
export const TORN_PROBLEM =
  "it or its disk has failed while only the other copies were synced, so its databases may be damaged";
/**
 * The record keeps this many failovers. They share one disk block with the spans of `recorded_spans.ts`. A copy that
 * returns after more failovers does not learn that an earlier one was unconfirmed.
 */
const FAILOVERS_MAX = 3;
/** Begins `Failover.copy` if the failover is unconfirmed. A further field would change the method that old nodes call. */
const UNCONFIRMED_MARK = "?";

/**
 * Identifies a copy by a random id and its node. A restored or damaged copy gets a new id, and so leaves the in-sync
 * set.
 */
export interface CopyName {
  readonly id: string;
  readonly node: string;
}

/** The store's record of a service's data: its owner, its epoch and its in-sync copies. */
export interface OwnerRecord {
  /**
   * The id of the Raft store in which this record was written. If a store with another id has the record, it was
   * restored from a snapshot and may be outdated.
   */
  readonly store: string;
  /** The random, permanent id that ties the data to its backup. */
  readonly dataId: string;
  /**
   * Identifies the data's lineage by the epoch in which it was created or manually taken over. A copy with another
   * value may contain acknowledged writes that the owner lacks.
   */
  readonly history: number;
  readonly epoch: number;
  /** The id of the owner's copy. */
  readonly owner: string;
  readonly inSync: readonly CopyName[];
  /**
   * Why a write may temporarily be confirmed with only one copy: the data is new, or was taken over manually. Null once
   * more copies have been in sync.
   */
  readonly waiver: "new" | "takeover" | null;
  /** Whether all wanted copies of the data are in sync, so that any surplus copy may be deleted. */
  readonly isComplete: boolean;
  /**
   * Whether the owner may have writes that the listed copies lack, which forbids a failover in every version of Cell. It
   * has files that are copied only when its program has ended, or the data is reserved.
   */
  readonly hasUnprotected: boolean;
  /** Equals `epoch` while the data is reserved. It is no flag, because Cell 0.2.0 would copy one into later epochs. */
  readonly reservedEpoch?: number | undefined;
  /** How far the copies have come at least, by their ids (`progress.ts`). An owner's counter is its `CopyState.ticket`. */
  readonly progress?: Readonly<Record<string, Progress>> | undefined;
  /** The last failovers, oldest first. They show a returning copy whether it has lost writes (`lostWritesOf`). */
  readonly failovers?: readonly Failover[] | undefined;
  /** The positions that the owners may have sent in some epochs, oldest first (`recorded_spans.ts`). */
  readonly sent?: readonly Span[] | undefined;
  /** A random id of the write that has dropped the last follower, by which its owner can withdraw it. */
  readonly attempt?: string | undefined;
  /**
   * The state of the ownership. "released": the program has exited, and all copies are complete. "detached": the
   * service has since run without replication.
   */
  readonly phase: "owned" | "released" | "detached";
}

/**
 * A service's ownership record as read from the Raft store, with that store's id. `revision` is 0 if there is no
 * record.
 */
export interface StoredRecord {
  readonly store: string;
  readonly record: OwnerRecord | undefined;
  readonly revision: number;
}

/**
 * A follower's replication position. `counter` grows with the owner's sync requests (`sent_log.ts`),
 * and `checksum` covers the whole folder.
 */
export interface Position {
  readonly epoch: number;
  readonly counter: number;
  readonly checksum: string;
}

/** The part of a `Position` that orders it. */
export type Progress = Pick<Position, "epoch" | "counter">;

/** The counters from `first` to `last` of one epoch. */
export interface Span {
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
}

/** A follower's takeover from an owner that had not released the data. */
export interface Failover {
  /** Read it with `successorOf` and `isUnconfirmed`. */
  readonly copy: string;
  /** The epoch that it has begun. */
  readonly epoch: number;
  /** The position from which it has gone on. */
  readonly from: Progress;
}

/** How far a copy has come in a history of the data. */
export interface HistoryPoint extends Position {
  readonly history: number;
}

/** The stored state of a node's own copy. */
export interface CopyState extends Pick<OwnerRecord, "dataId" | "history" | "epoch"> {
  readonly id: string;
  /** The highest fencing token of the lease that this copy has seen. */
  readonly fence: number;
  /**
   * The copy's role. "owner" while no owner is running means that the node has crashed. "released" is a former owner
   * that has synced its files.
   */
  readonly role: "follower" | "owner" | "released" | "detached";
  /** Whether a user has forced this copy to be the owner, and the store has not recorded that yet. */
  readonly isForced: boolean;
  /**
   * For an owner, whether it may have writes that no follower has. A manual takeover then prefers this copy, even after
   * a crash.
   */
  readonly isIrreplaceable?: boolean;
  /** For an owner, its latest ticket when it last proposed new `progress` in this epoch. */
  readonly ticket?: number;
  /** For an owner, the `progress` that it proposed then. It outlasts a store that goes back to an image. */
  readonly progress?: OwnerRecord["progress"];
  /** Whether the copy was found to come from an older image of the disk. */
  readonly isReset?: boolean;
  /** Whether the program's syncs may have been put off, so that a power cut can damage its databases (`deferral/mod.ts`). */
  readonly mayBeTorn?: true | undefined;
  /** Read it with `reservationOf`. Cell 0.2.0 drops it when it owns or follows. */
  readonly reservation?: Reservation | undefined;
}

/** An owner's note on its own disk that the store lets no other node take over. */
export interface Reservation {
  /** The current record. The store's may be older. */
  readonly record: OwnerRecord;
  /** Whether a write needs only this disk, and no follower is catching up. */
  readonly isAlone: boolean;
  /** Since when no follower is in sync, in milliseconds since 1970. */
  readonly soleSinceMs?: number | undefined;
  /** The checksums of followers' files, by the copy's id. They are removed before any follower gets a change. */
  readonly copiedChecksums?: Readonly<Record<string, string>> | undefined;
}

/** Whether a record reserves the data for its owner. */
export function isReserved({ reservedEpoch, epoch, phase }: OwnerRecord): boolean {
  return reservedEpoch === epoch && phase === "owned";
}

/**
 * Returns the first epoch that no follower can have reached, unless the disk of the last owner has gone back: an owner
 * stores its epoch before it contacts a follower. Undefined for another copy, and for reserved data.
 */
export function firstUnusedEpoch(record: OwnerRecord, state: CopyState | undefined): number | undefined {
  return record.owner === state?.id && !isReserved(record) ? Math.max(state.epoch + 1, record.epoch) : undefined;
}

/**
 * Whether the owner must sync its own disk for each write. It must if it may resume as the owner after a crash, or if
 * only one other disk has the write.
 */
export function needsOwnSync({ store, inSync, hasUnprotected }: OwnerRecord): boolean {
  return inSync.length < 3 || hasUnprotected || store === NO_STORE;
}

/**
 * Whether able in-sync followers should replace an owner with a full disk. If the owner runs nothing, one is enough. A
 * running owner still answers reads, so it gives way only to followers that can confirm writes. It needs at least two,
 * because the store of two nodes runs on the owner.
 */
export function canReplaceOwner(
  record: OwnerRecord,
  settings: PolicyKeys,
  isAble: (node: string) => boolean,
  isRunning: boolean,
): boolean {
  const followers = record.inSync.filter(({ id, node }) => id !== record.owner && isAble(node));
  const needed = isRunning ? Math.max(2, dataPolicy(settings, record).minCopies) : 1;
  return !record.hasUnprotected && followers.length >= needed;
}

/** Whether the owner acknowledges writes that no follower has. */
export function isIrreplaceable({ inSync, hasUnprotected }: OwnerRecord): boolean {
  return inSync.length === 1 || hasUnprotected;
}

/**
 * Returns the `Position.counter` of a former owner, for choosing the most recent copy of an epoch. The owner ranks
 * above its followers, unless it may have lost writes in a crash.
 */
export function counterOfOwner(state: CopyState): number {
  return state.role === "owner" && !state.isIrreplaceable ? 0 : Number.MAX_SAFE_INTEGER;
}

/**
 * Returns why a copy may not become the owner, or undefined if it may. `state` is undefined if the folder is not a
 * copy.
 */
export function whyNoOwner(
  { store, record }: StoredRecord,
  state: CopyState | undefined,
  hasCrashed: boolean,
): string | undefined {
  if (state?.isReset) return RESET_PROBLEM;
  // The record below would say so too, unless the store has gone back to an image.
  if (hasCrashed && state?.mayBeTorn) return TORN_PROBLEM;
  if (record === undefined || record.phase === "detached") {
    return state === undefined || state.role === "detached"
      ? undefined
      : "the store does not say which copies are in sync";
  }
  if (record.store !== store) return "the store was restored, so its list of copies may be outdated";
  if (state === undefined || !record.inSync.some(({ id }) => id === state.id)) return "its copy is not in sync";
  const isLastOwner = record.owner === state.id;
  if (isReserved(record) && state.history === record.history) {
    if (!isLastOwner) return "the data does not fail over by itself, and its owner has not handed it over";
    // The record lists a follower only after the owner's disk has stored the epoch.
    const isReset = state.epoch < record.epoch && record.inSync.length > 1;
    return isReset ? RESET_PROBLEM : undefined;
  }
  if (state.epoch > record.epoch) return "another node has taken the data over by hand";
  if (!isLastOwner && state.role === "detached") return "its files have diverged from the other copies";
  if (record.hasUnprotected && record.phase === "owned") {
    return isLastOwner ? undefined : "the last owner has files that are not copied while the service runs";
  }
  return hasCrashed && record.inSync.length > 1 ? "it has crashed, and has to recover from another copy" : undefined;
}

/**
 * Returns the record that makes the copy `id` the owner. The previous owner leaves the in-sync set unless it had
 * released the data. Reserved data stays reserved, and loses its followers, since the store's list may be outdated.
 */
export function takenOver(record: OwnerRecord, id: string): OwnerRecord {
  if (isReserved(record)) {
    const inSync = record.inSync.filter((copy) => copy.id === id);
    return resumed({ ...record, inSync, isComplete: false });
  }
  const inSync = record.inSync.filter((copy) =>
    copy.id === id || copy.id !== record.owner || record.phase === "released"
  );
  return { ...record, epoch: record.epoch + 1, owner: id, inSync, isComplete: false, phase: "owned" };
}

/** Whether a copy would take over from an owner that has not released the data. */
export function isFailover({ phase, owner }: OwnerRecord, { id, role }: CopyState): boolean {
  return phase === "owned" && (role === "follower" || owner !== id);
}

/** Notes in a new owner's record that its copy has taken over at the position `from`. See `Standing` for `isConfirmed`. */
export function withFailover(record: OwnerRecord, from: Progress, isConfirmed: boolean): OwnerRecord {
  const { owner, epoch, failovers = [] } = record;
  const copy = isConfirmed ? owner : UNCONFIRMED_MARK + owner;
  // Ordinary failovers must not evict an unconfirmed one, for which an absent copy has to keep its files.
  const evicted = Math.max(0, failovers.findIndex((failover) => !isUnconfirmed(failover)));
  const kept = failovers.length < FAILOVERS_MAX ? failovers : failovers.toSpliced(evicted, 1);
  return { ...record, failovers: [...kept, { copy, epoch, from: { epoch: from.epoch, counter: from.counter } }] };
}

/** Whether the copy that took over may have come from an older image of its disk. */
export function isUnconfirmed({ copy }: Failover): boolean {
  return copy.startsWith(UNCONFIRMED_MARK);
}

/** Returns the id of the copy that took over. */
export function successorOf({ copy }: Failover): string {
  return copy.replace(UNCONFIRMED_MARK, "");
}

/** Returns the record with which the owner of reserved data begins its next epoch. */
export function resumed(record: OwnerRecord): OwnerRecord {
  return { ...record, epoch: record.epoch + 1, reservedEpoch: record.epoch + 1 };
}

/**
 * Returns the first ownership record for data that is new or was taken over manually. This copy is its owner and its
 * only in-sync copy.
 */
export function firstRecord(store: string, state: CopyState, node: string): OwnerRecord {
  const { id, dataId, history, epoch, isForced } = state;
  const waiver = isForced ? "takeover" : "new";
  return {
    store,
    dataId,
    history,
    epoch,
    owner: id,
    inSync: [{ id, node }],
    waiver,
    isComplete: false,
    hasUnprotected: false,
    phase: "owned",
  };
}

/** Whether two records, or parts of records, would be stored as the same text. */
export function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/**
 * Whether a copy has answered writes that a failover has left out. "proven": the successor began with less than this
 * former owner had seen on its disk. "possible": nothing confirmed the successor's files, and this copy is not behind them.
 */
export type LostWrites = "none" | "possible" | "proven";

/**
 * The ownership record that makes this node the owner of a service's data. `revision` is its revision in the Raft
 * store, 0 if it is not known, or undefined after a takeover without the store.
 */
export interface Claim {
  readonly record: OwnerRecord;
  readonly revision: number | undefined;
  /** The `firstUnusedEpoch` before the claim. */
  readonly unusedEpoch?: number | undefined;
}
