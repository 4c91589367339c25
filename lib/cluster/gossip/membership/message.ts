import type { NodeId } from "./member.ts";

/** A message of the membership protocol. A packet carries one or more. */
export type Message =
  /** Asks `target` for an ack. A node with a different id does not answer. */
  | { readonly kind: "ping"; readonly sequence: number; readonly target: NodeId }
  | { readonly kind: "ack"; readonly sequence: number }
  /** The reply to a probe request whose target did not answer. It shows that the intermediary is reachable. */
  | { readonly kind: "nack"; readonly sequence: number }
  /** Asks the receiver to probe `target` on the sender's behalf. */
  | { readonly kind: "probe_request"; readonly sequence: number; readonly target: NodeId; readonly wantsNack: boolean }
  | Alive
  | Suspect
  | Gone
  | { readonly kind: "broadcast"; readonly payload: Uint8Array };

/** A message that a member is alive, proved by its signed record. */
export interface Alive {
  readonly kind: "alive";
  readonly id: NodeId;
  readonly incarnation: number;
  readonly record: Uint8Array;
}

/** Node `from` got no answer from a member. */
export interface Suspect {
  readonly kind: "suspect";
  readonly id: NodeId;
  readonly incarnation: number;
  readonly from: NodeId;
}

/** A message that a member's suspicion has timed out. */
export interface Failed {
  readonly kind: "failed";
  readonly id: NodeId;
  readonly incarnation: number;
}

/** A message that a member has shut down cleanly. */
export interface Left {
  readonly kind: "left";
  readonly id: NodeId;
  readonly incarnation: number;
}

/** A message that a member has failed or left. */
export type Gone = Failed | Left;
