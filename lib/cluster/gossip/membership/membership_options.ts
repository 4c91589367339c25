import { MINUTE, MS, SECOND } from "../../../base/mod.ts";
import { MEMBERS_MAX } from "./protocol_limits.ts";

/**
 * The tuning of the membership protocol. `n` is the number of live members. The presets below are based on memberlist's
 * widely used values.
 */
export interface MembershipOptions {
  /**
   * The interval at which a node probes one member. So each member is probed about once per interval, for any n.
   * Smaller detects a crash sooner, and costs every node one packet each way per probe; larger causes less traffic.
   * @default 1000
   */
  readonly probeIntervalMs: number;
  /**
   * How long to wait for a direct answer before other members are asked to probe too. It should be the 99th percentile
   * of the round trip: smaller causes needless indirect probes, larger leaves them less of the interval.
   * @default 500
   */
  readonly probeTimeoutMs: number;
  /**
   * How many others are asked to probe a member that does not answer. More make a wrong accusation by lost packets less
   * likely (with loss p of each packet, all of k fail with (1-(1-p)^4)^k) and cost 2 to 4 packets each.
   * @default 3
   */
  readonly indirectProbes: number;
  /**
   * The interval between gossip rounds while rumours are queued. Smaller spreads an update faster (all nodes have it
   * after about log(n) / log(1 + gossipNodes) intervals), with burstier traffic.
   * @default 200
   */
  readonly gossipIntervalMs: number;
  /**
   * The number of members to which each gossip round is sent. Bandwidth and reach both grow with it.
   * @default 3
   */
  readonly gossipNodes: number;
  /**
   * How long a failed member still receives gossip, so that it can refute its failure if it is alive.
   * @default 30000
   */
  readonly gossipToTheDeadMs: number;
  /**
   * Each node sends each rumour retransmitMultiplier * ceil(log10(n + 1)) times. Larger reaches all nodes despite loss;
   * smaller costs less. The next push/pull repairs any missed rumour.
   * @default 4
   */
  readonly retransmitMultiplier: number;
  /**
   * A suspect has at least min = suspicionMultiplier * max(1, log10(n)) * probeIntervalMs to refute. Larger declares
   * slow nodes failed less often; smaller detects a crash sooner.
   * @default 4
   */
  readonly suspicionMultiplier: number;
  /**
   * An unconfirmed suspicion lasts suspicionMaxMultiplier * min. Larger protects healthy nodes from a slow accuser;
   * smaller limits how long a crash that only one node sees stays undetected.
   * @default 6
   */
  readonly suspicionMaxMultiplier: number;
  /**
   * Whether to run SWIM as published, without Lifeguard and without compensating for process pauses. The simulation
   * uses it as a baseline.
   * @default false
   */
  readonly isPlainSwim: boolean;
  /**
   * The interval between full state comparisons with one other member. Above 32 members, it is multiplied by
   * ceil(log2(n / 32)) + 1. Smaller repairs missed rumours sooner. A comparison costs 8 bytes if the states are equal,
   * and otherwise the whole state.
   * @default 30000
   */
  readonly pushPullIntervalMs: number;
  /**
   * The interval at which a node retries one failed member, with probability failed / live. So the whole cluster makes
   * about one attempt per failed member and interval. Smaller heals a partition sooner.
   * @default 30000
   */
  readonly reconnectIntervalMs: number;
  /**
   * How long a failed or left member is remembered so that old claims that it is alive are not believed. Larger heals
   * longer partitions, smaller frees memory sooner.
   * @default 86400000
   */
  readonly goneKeptMs: number;
  /**
   * The maximum packet size, in bytes. Larger carries more rumours, but a packet above the path's MTU is fragmented or
   * dropped.
   * @default 1300
   */
  readonly packetBytesMax: number;
  /**
   * How many other members are known at most; more are refused, unless a failed or left one can be forgotten.
   * @default 10000
   */
  readonly membersMax: number;
}

/** The preset for a local network, with round trips of a few milliseconds at most. */
export const LAN: MembershipOptions = {
  probeIntervalMs: 1 * SECOND,
  probeTimeoutMs: 500 * MS,
  indirectProbes: 3,
  gossipIntervalMs: 200 * MS,
  gossipNodes: 3,
  gossipToTheDeadMs: 30 * SECOND,
  retransmitMultiplier: 4,
  suspicionMultiplier: 4,
  suspicionMaxMultiplier: 6,
  isPlainSwim: false,
  pushPullIntervalMs: 30 * SECOND,
  reconnectIntervalMs: 30 * SECOND,
  goneKeptMs: 24 * 60 * MINUTE,
  packetBytesMax: 1_300,
  membersMax: MEMBERS_MAX,
};

/** The preset for distant machines, with round trips of hundreds of milliseconds and packet loss. */
export const WAN: MembershipOptions = {
  ...LAN,
  probeIntervalMs: 5 * SECOND,
  probeTimeoutMs: 3 * SECOND,
  gossipIntervalMs: 500 * MS,
  gossipNodes: 4,
  gossipToTheDeadMs: 60 * SECOND,
  suspicionMultiplier: 6,
  pushPullIntervalMs: 60 * SECOND,
  reconnectIntervalMs: 60 * SECOND,
};

/** The preset for several nodes on one machine, with no loss and negligible latency. */
export const LOCAL: MembershipOptions = {
  ...LAN,
  probeTimeoutMs: 200 * MS,
  gossipIntervalMs: 100 * MS,
  gossipToTheDeadMs: 15 * SECOND,
  retransmitMultiplier: 2,
  suspicionMultiplier: 3,
  pushPullIntervalMs: 15 * SECOND,
  reconnectIntervalMs: 15 * SECOND,
  indirectProbes: 1,
};
