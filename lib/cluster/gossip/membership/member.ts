import type { Suspicion } from "./suspicion.ts";

/** A node's id: 32 lower-case hex digits. */
export type NodeId = string;

/** The size of a node id. */
export const ID_BYTES = 16;

/** A member's state as this node sees it. A suspect counts as live until its suspicion times out. */
export type MemberState = "alive" | "suspect" | "failed" | "left";

/** A snapshot of a member, for code outside the membership protocol. */
export interface MemberView {
  readonly id: NodeId;
  /** The version of the member's record. The member increments it for every record that it signs. */
  readonly incarnation: number;
  readonly state: MemberState;
  readonly address: string;
  /** The member's record, as the member signed it. */
  readonly record: Uint8Array;
  /** Since when it is in this state, by this node's clock. */
  readonly sinceMs: number;
}

/** This node's id and record, for the membership protocol. */
export interface Self {
  readonly id: NodeId;
  /**
   * Returns this node's signed record for an incarnation, at most RECORD_BYTES_MAX bytes. Called again for each
   * refutation and each `updateSelf`; the content may differ each time.
   */
  record(incarnation: number): Uint8Array;
}

/**
 * Verifies a record and returns its facts; undefined if it is forged, revoked or from another cluster. Must not throw.
 */
export type RecordReader = (id: NodeId, incarnation: number, record: Uint8Array) => RecordFacts | undefined;

/** The part of a node's record that the membership protocol needs. */
export interface RecordFacts {
  readonly address: string;
}

/** The membership protocol's mutable state of a member. */
export interface Member extends MemberView {
  incarnation: number;
  state: MemberState;
  address: string;
  record: Uint8Array;
  sinceMs: number;
  /** The running suspicion; set only while the member is suspect. */
  suspicion: Suspicion | undefined;
  /** The member's index in the list of `MemberTable`. */
  index: number;
  /**
   * The member's previous address, and when it changed. An address that flips back and forth means that two machines
   * share the id.
   */
  addressBefore: string | undefined;
  movedAtMs: number;
  conflictAtMs: number;
}

/** Reports whether a member is alive or suspect. Only such members are probed and sent rumours. */
export function isLive({ state }: MemberView): boolean {
  return state === "alive" || state === "suspect";
}

/** Returns a snapshot of a member's public fields. */
export function viewOf({ id, incarnation, state, address, record, sinceMs }: MemberView): MemberView {
  return { id, incarnation, state, address, record, sinceMs };
}
