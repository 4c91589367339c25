/** A reason for rejecting a received packet, state or message. */
export type Refusal =
  /** The packet or state is malformed. */
  | "malformed"
  /** The record is forged, foreign or revoked. */
  | "record"
  /** The member table is full. */
  | "table_full"
  /** The claim concerns an incarnation whose signed record this node has not seen. */
  | "unproven"
  /** The claim concerns an incarnation of this node that is too far above the current one. */
  | "jump"
  /** Too many probes for others are under way, or the target is not known here. */
  | "relay";

/** The counters of a `Membership` since its creation. */
export interface MembershipStats {
  packetsIn: number;
  packetsOut: number;
  bytesOut: number;
  probes: number;
  /** Probes without an answer by the end of their interval. */
  probesFailed: number;
  /** The number of times that this process was paused and extended its deadlines. */
  lapses: number;
  conflicts: number;
  broadcastsDropped: number;
  readonly refused: Record<Refusal, number>;
}

/** Returns counters that are all zero. */
export function newStats(): MembershipStats {
  return {
    packetsIn: 0,
    packetsOut: 0,
    bytesOut: 0,
    probes: 0,
    probesFailed: 0,
    lapses: 0,
    conflicts: 0,
    broadcastsDropped: 0,
    refused: { malformed: 0, record: 0, table_full: 0, unproven: 0, jump: 0, relay: 0 },
  };
}
