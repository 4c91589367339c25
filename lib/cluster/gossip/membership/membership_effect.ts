import type { MemberView, NodeId } from "./member.ts";

/** A change of a member. `updated`: it has a new record; `alive_again`: it has refuted a suspicion or a failure. */
export type Change =
  | "joined"
  | "updated"
  | "suspected"
  | "alive_again"
  | "failed"
  | "left"
  /** The member was dropped from the table: it was revoked, failed or left long ago, or was evicted. */
  | "removed";

/** An action for the driver to perform. Effects must be run in the order returned. */
export type Effect =
  /**
   * Send a packet. `member` is set if `to` is just the member's known address, so that the driver may pick a better
   * one.
   */
  | { readonly kind: "send"; readonly to: string; readonly member: NodeId | undefined; readonly packet: Uint8Array }
  /** Run a full state exchange with the given node over a stream. */
  | { readonly kind: "push_pull"; readonly with: NodeId; readonly address: string }
  /** Try to reach this node over a stream, within `timeoutMs`, and tell `onProbeStream`. */
  | { readonly kind: "probe_stream"; readonly id: NodeId; readonly address: string; readonly timeoutMs: number }
  | { readonly kind: "change"; readonly change: Change; readonly member: MemberView }
  | { readonly kind: "broadcast"; readonly payload: Uint8Array; readonly from: string }
  /** A ping of a member was answered after `rttMs`. The answer may have come through another node. */
  | { readonly kind: "round_trip"; readonly id: NodeId; readonly rttMs: number }
  /** Two processes at these addresses use the same node id, so its key was copied. Reported at most once a minute. */
  | { readonly kind: "conflict"; readonly id: NodeId; readonly addresses: readonly [string, string] };
