import { HOUR, SECOND } from "../../../base/mod.ts";

/**
 * The minimum change of an instance's load, from 1 to 255, that is broadcast. A smaller step informs callers better,
 * but costs every node a message for each fluctuation; a larger step leaves them with stale values. An eighth of the
 * scale suffices, because load balancers get fresher values with every response.
 */
export const LOAD_STEP = 32;
/**
 * The minimum time after publishing an instance before a load-only update is published. 10,000 constantly changing
 * instances cause at most 10,000 / 10 s = 1,000 broadcasts per second in the whole cluster.
 */
export const LOAD_INTERVAL_MS = 10 * SECOND;
/**
 * How long the tombstone of a removed instance is kept, counted from the time in its version. A longer time reaches
 * more nodes that missed the removal; if the entry reappears later, its node has to publish a correction. Must be at
 * least `OWNER_GONE_MS`, so that a partitioned node drops the entry before the other nodes drop its tombstone.
 */
export const TOMBSTONE_MS = 2 * HOUR;
/**
 * How long the hidden entries of a node that failed or left are kept, for the case that it comes back as it was.
 * Longer saves sending them again after a long partition, and costs the memory.
 */
export const OWNER_GONE_MS = 1 * HOUR;
/**
 * How far a version may be ahead of this node's clock. It must exceed the clock skew between nodes. It also limits how
 * long versions from a wrong clock or a stolen key can override correct versions.
 */
export const VERSION_AHEAD_MS_MAX = 24 * HOUR;

/** The bounds of a catalog. All nodes of a cluster should agree on the numbers of entries and tombstones per owner. */
export interface CatalogOptions {
  /**
   * The maximum number of instances listed for one node. Beyond it, that node's oldest entries are evicted.
   * @default 1024
   */
  readonly entriesPerOwnerMax: number;
  /** The maximum number of tombstones of one node: enough to remove all its instances at once. @default 1024 */
  readonly tombstonesPerOwnerMax: number;
  /** The maximum number of nodes with entries, including this node. @default 10000 */
  readonly ownersMax: number;
  /** The maximum total number of entries. Beyond it, the owner with the most loses entries. @default 100000 */
  readonly entriesMax: number;
  /** The maximum total number of tombstones. Beyond it, the owner with the most loses tombstones. @default 50000 */
  readonly tombstonesMax: number;
}

/** The default catalog limits. */
export const DEFAULTS: CatalogOptions = {
  entriesPerOwnerMax: 1024,
  tombstonesPerOwnerMax: 1024,
  ownersMax: 10_000,
  entriesMax: 100_000,
  tombstonesMax: 50_000,
};
