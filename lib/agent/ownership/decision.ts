import type {
  DesiredState,
  Exemption,
  FutileFailover,
  ReservationCause,
  ReservationSettings,
} from "../../fleet/core/mod.ts";
import type { Copy, Placement } from "./ports.ts";

/**
 * How the cluster's records want a service's data kept.
 *
 * - "unknown": the records are not loaded, as while the agent starts or stops.
 * - "copied": the service has `[cell.data]`.
 * - "uncopied on trial": its release has none, but may still be undone.
 * - "uncopied": it has none, or the cluster does not keep it.
 */
export type Mode = "unknown" | "copied" | "uncopied on trial" | "uncopied";

/** What this node knows about one service. */
export interface Facts {
  readonly mode: Mode;
  /** Whether placement wants the service to run here; undefined before the first plan. */
  readonly isChosen: boolean | undefined;
  /** Whether a running command needs this node to own the data. */
  readonly isHeld: boolean;
  /** Whether a user has stopped the service. */
  readonly isStopped: boolean;
  readonly replica:
    | Pick<Copy["replica"], "wantsLease" | "mayRun" | "mustStay" | "exemption" | "owner" | "mustAskStore">
    | undefined;
}

/** What this node does about one service. An undefined field leaves things as they are. */
export interface Decision {
  /** The replica's role. "chosen" creates the replica if there is none. */
  readonly placement: Placement | undefined;
  readonly wantsLease: boolean | undefined;
  /** The terms on which the worker runs without the lease; null if it needs the lease. "if alone": see `LoneNode`. */
  readonly exemption: Exemption | "if alone" | null | undefined;
  /** Whether a worker may run while this node has the lease, or is exempt from it. */
  readonly mayRun: boolean;
}

/** Returns the mode that loaded records ask for. */
export function modeOf(desired: DesiredState | undefined): Mode {
  if (desired?.size.hasCopies === true) return "copied";
  return desired?.code.phase === "rolling" ? "uncopied on trial" : "uncopied";
}

/** The facts by which an owner decides about a reservation. */
export interface ReservationFacts {
  /** Whether no follower is in sync, and none is about to be. */
  readonly isOnlyCopy: boolean;
  /** See `PlacementView.futileFailover`. */
  readonly futileFailover: FutileFailover | "unknown" | undefined;
  /** Whether the owner's disk has a reservation. */
  readonly isReserved: boolean;
  readonly hasLease: boolean;
}

/** Returns why no other node is to take the data over by itself, so that its owner needs no lease; or else undefined. */
export function reservationCause(settings: ReservationSettings, facts: ReservationFacts): ReservationCause | undefined {
  if (settings.failover === "manual") return "manual";
  if (settings.copies === 1 || facts.isOnlyCopy) return "only copy";
  if (!settings.stayUp || settings.failover !== undefined) return undefined;
  if (facts.futileFailover === "unknown") return facts.isReserved ? "cluster away" : undefined;
  // Ending a reservation needs the lease, and an owner that waits for it could not drop a lost follower.
  return facts.futileFailover ?? (facts.isReserved && !facts.hasLease ? "cluster away" : undefined);
}

/** Applies the rules of ownership. */
export function decide(facts: Facts): Decision {
  switch (facts.mode) {
    case "unknown":
      // A worker that has survived its agent goes on, so its replica decides until the records are there.
      return facts.replica?.wantsLease
        ? { ...withCopies(facts), placement: undefined }
        : { ...withoutCopies(facts), placement: undefined, exemption: undefined };
    case "copied":
      return withCopies(facts);
    case "uncopied on trial":
      // Keep the copies, since the previous release may return.
      return { ...withoutCopies(facts), placement: "elsewhere" };
    case "uncopied":
      return withoutCopies(facts);
  }
}

function withCopies({ isChosen, isHeld, isStopped, replica }: Facts): Decision {
  // Placement may choose a node that cannot get the data now. Giving way to it would only stop the service.
  const isWanted = isHeld || (isChosen === false && !isStopped && replica?.mustStay) || isChosen;
  const placement = isWanted === undefined ? undefined : isWanted ? "chosen" : "elsewhere";
  if (replica !== undefined) return { placement, ...leaseOf(replica), mayRun: replica.mayRun };
  return { placement, wantsLease: isWanted === false ? false : undefined, exemption: null, mayRun: false };
}

function withoutCopies({ isChosen, replica }: Facts): Decision {
  // The last owner needs the lease until the copies have its last writes.
  if (replica?.owner) return { placement: "unused", ...leaseOf(replica), mayRun: false };
  return { placement: "unused", wantsLease: isChosen, exemption: "if alone", mayRun: !replica?.mustAskStore };
}

function leaseOf({ wantsLease, exemption }: NonNullable<Facts["replica"]>): Pick<Decision, "wantsLease" | "exemption"> {
  return { wantsLease, exemption: exemption ?? null };
}
