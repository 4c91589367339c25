/** The one reading of the keys `copies`, `stay_up`, `failover` and `min_copies`. Other code acts on the result. */

/** The keys of `[cell.data]` from which the policy follows. */
export interface PolicyKeys {
  readonly copies: number;
  readonly minCopies?: number | undefined;
  readonly failover?: "automatic" | "manual" | undefined;
  readonly stayUp?: boolean | undefined;
}

/**
 * Why a failover could help no visitor. One of two members has no majority, and visitors arrive only at public nodes.
 * "cluster away": the data was reserved, and its owner has not reached the other nodes since.
 */
export type FutileFailover = "two members" | "only public node" | "cluster away";

/** Why no other node is to take the data over by itself, so that its owner needs no lease. */
export type ReservationCause = "manual" | "only copy" | FutileFailover;

/** The state of the data and the cluster. An empty one describes data that has all its copies. */
export interface DataSituation {
  /** Why one copy may be enough for now: the data is new, or was taken over manually. */
  readonly waiver?: "new" | "takeover" | null;
  /** Whether no follower is in sync, and none is about to be. */
  readonly isOnlyCopy?: boolean;
  readonly futileFailover?: FutileFailover | undefined;
}

/** What a service's data needs for a write, and what happens when its owner is lost. */
export interface DataPolicy {
  /** The number of in-sync copies that a write needs. */
  readonly minCopies: number;
  /** Whether writes wait for the last follower while it receives a long batch, although one copy would be enough. */
  readonly awaitsBusyFollower: boolean;
  /** What the keys ask for. */
  readonly failover: "automatic" | "manual" | "unless futile";
  /** Defined while the data is to be reserved for its owner. */
  readonly reservedFor: ReservationCause | undefined;
}

/** Derives the policy. `failover` and `min_copies` win over `stay_up`. */
export function dataPolicy(keys: PolicyKeys, situation: DataSituation = {}): DataPolicy {
  const { copies, stayUp = false } = keys;
  const { waiver, isOnlyCopy, futileFailover } = situation;
  const failover = keys.failover ?? (stayUp ? "unless futile" : "automatic");
  const usualMinimum = waiver === "new" || stayUp ? 1 : Math.min(2, copies);
  const reservation = (): ReservationCause | undefined => {
    if (failover === "manual") return "manual";
    if (copies === 1 || isOnlyCopy) return "only copy";
    return failover === "unless futile" ? futileFailover : undefined;
  };
  return {
    minCopies: waiver === "takeover" ? 1 : keys.minCopies ?? usualMinimum,
    awaitsBusyFollower: stayUp && keys.minCopies === undefined,
    failover,
    reservedFor: reservation(),
  };
}
