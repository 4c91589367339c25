import { HOUR, SECOND } from "../../../base/mod.ts";

/**
 * How far, from 1 to 255, an instance's load has to be from what was published of it before that is worth a
 * broadcast. Smaller tells callers more and costs every node a message for every wave in a service's load; larger
 * leaves them with old figures. An eighth of the scale: what balances by it has fresher figures in every answer.
 */
export const LOAD_STEP = 32;
/**
 * How long after an instance was published its load alone may be again. 10,000 instances that change all the time cause
 * at most 10,000 / 10 s = 1,000 broadcasts per second in the whole cluster.
 */
export const LOAD_INTERVAL_MS = 10 * SECOND;
/**
 * How old a tombstone becomes, from the time in its version. Longer finds more of those who slept through the end of
 * an instance; what they bring back after that costs one correction by its owner. Not below `OWNER_GONE_MS`: who could
 * not hear of a tombstone then has dropped what it buries before everybody else forgets it.
 */
export const TOMBSTONE_MS = 2 * HOUR;
/**
 * How long the hidden entries of a node that failed or left are kept, for the case that it comes back as it was.
 * Longer saves sending them again after a long partition, and costs the memory.
 */
export const OWNER_GONE_MS = 1 * HOUR;
/**
 * How far a version may be ahead of this node's clock. It has to exceed what clocks differ by; it bounds how long
 * versions that a wrong clock or a stolen key made can stand above those of a right one.
 */
export const VERSION_AHEAD_MS_MAX = 24 * HOUR;

/** The bounds of a catalog. All nodes of a cluster should agree on the numbers of entries and tombstones per owner. */
export interface CatalogOptions {
  /** Entries of one owner; what it has beyond pushes out its own oldest. @default 1024 */
  readonly entriesPerOwnerMax: number;
  /** Tombstones of one owner; as many as entries, so that all can go at once. @default 1024 */
  readonly tombstonesPerOwnerMax: number;
  /** Nodes with entries, this one included. @default 10000 */
  readonly ownersMax: number;
  /** Entries of all owners; the owner with the most makes way. @default 100000 */
  readonly entriesMax: number;
  /** Tombstones of all owners; the owner with the most makes way. @default 50000 */
  readonly tombstonesMax: number;
}

/** What holds unless told otherwise. */
export const DEFAULTS: CatalogOptions = {
  entriesPerOwnerMax: 1024,
  tombstonesPerOwnerMax: 1024,
  ownersMax: 10_000,
  entriesMax: 100_000,
  tombstonesMax: 50_000,
};
