import { MINUTE, MS, SECOND } from "../../../base/mod.ts";
import { MEMBERS_MAX } from "./protocol_limits.ts";

/**
 * What membership can be told about its pace. `n` is the number of live members. The presets stand below; their values
 * start from those of memberlist, which many clusters have tried.
 */
export interface MembershipOptions {
  /**
   * One member is probed in this time, so each is probed by somebody about once in it, whatever n is. Smaller finds a
   * crash sooner and costs every node a packet each way more per second; larger is quieter.
   * @default 1000
   */
  readonly probeIntervalMs: number;
  /**
   * How long a direct answer may take before others are asked to probe too. It should be the 99th percentile of the
   * round trip: smaller asks others for nothing, larger leaves them less of the interval.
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
   * How often rumours are told, while there are any. Smaller spreads an update faster (all know after about
   * log(n) / log(1 + gossipNodes) intervals) and bursts more.
   * @default 200
   */
  readonly gossipIntervalMs: number;
  /**
   * To how many members they are told each time. Bandwidth and reach both grow with it.
   * @default 3
   */
  readonly gossipNodes: number;
  /**
   * How long rumours are told to failed members too, so that one that lives after all hears of it and refutes.
   * @default 30000
   */
  readonly gossipToTheDeadMs: number;
  /**
   * Each rumour is told by each node retransmitMultiplier * ceil(log10(n + 1)) times. Larger reaches everybody even with
   * loss, smaller costs less; what is missed is made up for by the next push/pull.
   * @default 4
   */
  readonly retransmitMultiplier: number;
  /**
   * A suspect has min = suspicionMultiplier * max(1, log10(n)) * probeIntervalMs to refute. Larger accuses the slow less
   * often, smaller finds a crash sooner.
   * @default 4
   */
  readonly suspicionMultiplier: number;
  /**
   * A suspicion that nobody confirms lasts suspicionMaxMultiplier * min. Larger protects the
   * healthy from a node that is itself slow; smaller bounds how long a crash that only one node sees stays unknown.
   * @default 6
   */
  readonly suspicionMaxMultiplier: number;
  /**
   * SWIM as it was published, without Lifeguard and without forgiving lost time. The simulation compares with it.
   * @default false
   */
  readonly isPlainSwim: boolean;
  /**
   * How often everything is compared with one other member, up to 32 of them; with more it is this times
   * ceil(log2(n / 32)) + 1. Smaller repairs missed rumours sooner; each costs 8 bytes when all is equal and the whole
   * state when it is not.
   * @default 30000
   */
  readonly pushPullIntervalMs: number;
  /**
   * How often a failed member is tried again, with a chance of failed / live: so the whole cluster makes one attempt for
   * each in this time. Smaller heals a partition sooner.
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
   * The largest packet, in bytes. Larger carries more rumours; above what the path takes it is cut in pieces or dropped.
   * @default 1300
   */
  readonly packetBytesMax: number;
  /**
   * How many other members are known at most; more are refused, unless a failed or left one can be forgotten.
   * @default 10000
   */
  readonly membersMax: number;
}

/** A local network: round trips below some milliseconds. */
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

/** Machines far apart: round trips of hundreds of milliseconds, and loss. */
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

/** Several nodes on one machine: nothing is lost, and everything is near. */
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
