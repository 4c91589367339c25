import type { OwnerRecord, Reservation, StoredRecord } from "../owner_record.ts";

/**
 * "confirmed": the copy has all answered writes. "behind": a follower that can take over has later ones. "unconfirmed":
 * nobody can tell.
 */
export type Standing = "confirmed" | "behind" | "unconfirmed";

/** The result of an effect. */
export type Result = StoredRecord | Standing | undefined;

/** What gives a node the right to own the data. */
export type ClaimBasis =
  /** `isConfirmed` is false if the copy may come from an older image of its disk. */
  | { readonly kind: "record"; readonly stored: StoredRecord; readonly isConfirmed: boolean }
  | { readonly kind: "reservation"; readonly reservation: Reservation }
  | { readonly kind: "takeover" };

/** Work for the driver. Only "read" and "compare copies" have a result. */
export type Effect =
  /** Reads the store's record. If that is optional, a silent store gives no answer instead of an error. */
  | { readonly kind: "read"; readonly isOptional: boolean }
  /** Refuses the batches of other owners until the turn ends. */
  | { readonly kind: "pause follower" }
  | { readonly kind: "run task" }
  | { readonly kind: "check files"; readonly occasion: "daily" | "silent owner" | "takeover" }
  | { readonly kind: "retire if reset"; readonly stored: StoredRecord | undefined }
  | { readonly kind: "compare copies"; readonly record: OwnerRecord }
  | { readonly kind: "discard if surplus" | "record detachment" | "record takeover"; readonly stored: StoredRecord }
  | { readonly kind: "drop exemption" }
  | { readonly kind: "await idle lease" }
  /** Begins the next epoch, and opens the `Owner`. */
  | { readonly kind: "claim"; readonly basis: ClaimBasis; readonly fence: number }
  /** Waits until a fact may have changed. */
  | { readonly kind: "wait" }
  /** Waits for the worker's end, and gives the data up. */
  | { readonly kind: "release"; readonly cause: "later owner" | "full disk" | "no longer wanted" }
  /** Leaves the data and the worker to the next agent. */
  | { readonly kind: "abandon" };
