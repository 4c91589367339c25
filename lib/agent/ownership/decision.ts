import type { DesiredState } from "../../cluster/fleet/core/mod.ts";
import type { Placement } from "./ports.ts";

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
  readonly replica: { readonly wantsLease: boolean; readonly mayRun: boolean; readonly isOwner: boolean } | undefined;
}

/** What this node does about one service. An undefined field leaves things as they are. */
export interface Decision {
  /** The replica's role. "chosen" creates the replica if there is none. */
  readonly placement: Placement | undefined;
  readonly wantsLease: boolean | undefined;
  /** Whether a worker may run while this node has the lease. */
  readonly mayRun: boolean;
}

/** Returns the mode that loaded records ask for. */
export function modeOf(desired: DesiredState | undefined): Mode {
  if (desired?.size.hasCopies === true) return "copied";
  return desired?.code.phase === "rolling" ? "uncopied on trial" : "uncopied";
}

/** Applies the rules of ownership. */
export function decide(facts: Facts): Decision {
  switch (facts.mode) {
    case "unknown":
      // A worker that has survived its agent goes on, so its replica decides until the records are there.
      return { ...facts.replica?.wantsLease ? withCopies(facts) : withoutCopies(facts), placement: undefined };
    case "copied":
      return withCopies(facts);
    case "uncopied on trial":
      // Keep the copies, since the previous release may return.
      return { ...withoutCopies(facts), placement: "elsewhere" };
    case "uncopied":
      return withoutCopies(facts);
  }
}

function withCopies({ isChosen, isHeld, replica }: Facts): Decision {
  const isWanted = isHeld || isChosen;
  const placement = isWanted === undefined ? undefined : isWanted ? "chosen" : "elsewhere";
  if (replica !== undefined) return { placement, wantsLease: replica.wantsLease, mayRun: replica.mayRun };
  return { placement, wantsLease: isWanted === false ? false : undefined, mayRun: false };
}

function withoutCopies({ isChosen, replica }: Facts): Decision {
  // The last owner needs the lease until the copies have its last writes.
  if (replica?.isOwner) return { placement: "unused", wantsLease: replica.wantsLease, mayRun: false };
  return { placement: "unused", wantsLease: isChosen, mayRun: true };
}
