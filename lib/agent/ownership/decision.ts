import type { DesiredState, Exemption } from "../../fleet/core/mod.ts";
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

/** Whether a worker is bound by the lease. "as before" leaves the permit as it is. */
export type LeaseNeed =
  | { readonly kind: "lease" | "as before" }
  | { readonly kind: "exempt"; readonly exemption: Exemption };

/**
 * How this node stands to a service with copies.
 *
 * - "held": a command needs the data here.
 * - "unplanned": there is no plan yet.
 * - "stays": placement has chosen a node that cannot get the data now. Giving way would only stop the service.
 */
type Standing = "held" | "unplanned" | "chosen" | "stays" | "gives way";

const PLACEMENTS: Record<Standing, Placement | undefined> = {
  "held": "chosen",
  "unplanned": undefined,
  "chosen": "chosen",
  "stays": "chosen",
  "gives way": "elsewhere",
};

/** What this node does about one service. An undefined field leaves things as they are. */
export interface Decision {
  /** The replica's role. "chosen" creates the replica if there is none. */
  readonly placement: Placement | undefined;
  readonly wantsLease: boolean | undefined;
  /** "unless alone" leaves the answer to `LoneNode`. */
  readonly need: LeaseNeed | { readonly kind: "unless alone" };
  /** Whether a worker may run while this node has the lease, or is exempt from it. */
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
      return facts.replica?.wantsLease
        ? { ...withCopies(facts), placement: undefined }
        : { ...withoutCopies(facts), placement: undefined, need: { kind: "as before" } };
    case "copied":
      return withCopies(facts);
    case "uncopied on trial":
      // Keep the copies, since the previous release may return.
      return { ...withoutCopies(facts), placement: "elsewhere" };
    case "uncopied":
      return withoutCopies(facts);
  }
}

function standingOf({ isChosen, isHeld, isStopped, replica }: Facts): Standing {
  if (isHeld) return "held";
  if (isChosen === undefined) return "unplanned";
  if (isChosen) return "chosen";
  return replica?.mustStay && !isStopped ? "stays" : "gives way";
}

function withCopies(facts: Facts): Decision {
  const { replica } = facts;
  const placement = PLACEMENTS[standingOf(facts)];
  if (replica !== undefined) return { placement, ...leaseOf(replica), mayRun: replica.mayRun };
  // Only a replica knows whether the copy is in sync, so nothing asks for the lease before there is one.
  const wantsLease = placement === "elsewhere" ? false : undefined;
  return { placement, wantsLease, need: { kind: "lease" }, mayRun: false };
}

function withoutCopies({ isChosen, replica }: Facts): Decision {
  // The last owner needs the lease until the copies have its last writes.
  if (replica?.owner) return { placement: "unused", ...leaseOf(replica), mayRun: false };
  return { placement: "unused", wantsLease: isChosen, need: { kind: "unless alone" }, mayRun: !replica?.mustAskStore };
}

function leaseOf({ wantsLease, exemption }: NonNullable<Facts["replica"]>): Pick<Decision, "wantsLease" | "need"> {
  return { wantsLease, need: exemption === undefined ? { kind: "lease" } : { kind: "exempt", exemption } };
}
