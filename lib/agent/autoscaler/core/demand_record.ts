import { decodeNear, encodeNear, type NearRecord } from "./near_record.ts";
import { type Amounts, amounts, METRICS, type Policy } from "./scaling_policy.ts";

/** The load that one node has measured of one service. */
export interface Measured {
  /**
   * Each metric summed over the node's instances, and averaged over the long (`calm`) and the short (`alarm`) window.
   */
  readonly calm: Amounts;
  readonly alarm: Amounts;
  /** The 99th percentile of the latency, and the calls per second that exceeded the latency target, over `ALARM_MS`. */
  readonly p99Ms: number;
  readonly slowPerSecond: number;
  /** The mean latency over the long window (`CALM_MS`); 0 without calls. */
  readonly latencyMs: number;
  /** Instances that answer calls. */
  readonly serving: number;
  /**
   * Whether the measured load is incomplete, because an instance has not reported after its warm-up or its custom
   * metric has failed.
   */
  readonly isUnknown: boolean;
}

/** The record that a node publishes for each scaled service. */
export interface Demand extends Measured {
  /**
   * The number of instances per release that the node runs or is starting, beyond those that the cluster's placement
   * gives it (`Member.base`).
   */
  readonly extra: number;
  /** The cluster-wide instance count that this node wants; 0 if the node has no instances. */
  readonly wanted: number;
  /** The node's weight for new instances: its free cores, or its free GiB if they are fewer. */
  readonly weight: number;
  /** The node's headroom: further instances that it has memory for. */
  readonly room: number;
  /** Whether a swap or a restart is in progress. */
  readonly isChanging: boolean;
  readonly isCrashLooping: boolean;
  /** Whether this node lacks another node's demand record, and so asks all nodes to resend theirs. */
  readonly isAsking: boolean;
  /** The node's callers and near replica. Set only for a service with `near`. */
  readonly near?: NearRecord | undefined;
}

const FIGURES = ["p99Ms", "slowPerSecond", "latencyMs", "weight"] as const;
const COUNTS = ["serving", "extra", "wanted", "room"] as const;
const FLAGS = ["isUnknown", "isChanging", "isCrashLooping", "isAsking"] as const;
const FORMAT = 1;
const FLOAT32_MAX = 3e38;
/** The maximum instance count of one service on one node. */
const COUNT_MAX = 1000;

/** The length of a record without `near`: the format, the flags, the counts as 16 bits, all other figures as 32-bit floats. */
export const DEMAND_BYTES = 2 + 2 * COUNTS.length + 4 * (FIGURES.length + 2 * METRICS.length);

/** Counts a node's instances in addition to the placement: those started for load, and its near replica. */
export function beyondPlacement({ extra, near }: Pick<Demand, "extra" | "near">): number {
  return extra + Number(near?.replica?.state === "running");
}

/**
 * Encodes a demand record, little-endian. The encoded `extra` includes a near replica, so that older versions, which
 * ignore `near`, count that instance too.
 */
export function encodeDemand(record: Demand): Uint8Array {
  const demand = { ...record, extra: beyondPlacement(record) };
  const near = record.near === undefined ? new Uint8Array() : encodeNear(record.near);
  const bytes = new Uint8Array(DEMAND_BYTES + near.length);
  bytes.set(near, DEMAND_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, FORMAT);
  view.setUint8(1, FLAGS.reduce((bits, flag, index) => bits | (Number(demand[flag]) << index), 0));
  COUNTS.forEach((count, index) => view.setUint16(2 + 2 * index, Math.min(demand[count], COUNT_MAX), true));
  const floats = [
    ...FIGURES.map((figure) => demand[figure]),
    ...METRICS.flatMap((metric) => [demand.calm[metric], demand.alarm[metric]]),
  ];
  floats.forEach((value, index) => view.setFloat32(floatOffset(index), Math.min(value, FLOAT32_MAX), true));
  return bytes;
}

/**
 * Decodes a demand record. Returns undefined if it is malformed or has a negative or infinite value. Later versions may
 * append fields.
 */
export function decodeDemand(bytes: Uint8Array): Demand | undefined {
  if (bytes.length < DEMAND_BYTES || bytes[0] !== FORMAT) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, DEMAND_BYTES);
  const counts = COUNTS.map((_, index) => view.getUint16(2 + 2 * index, true));
  const floats = Array.from(
    { length: FIGURES.length + 2 * METRICS.length },
    (_, index) => view.getFloat32(floatOffset(index), true),
  );
  if (counts.some((count) => count > COUNT_MAX) || !floats.every((value) => value >= 0 && value < Infinity)) {
    return undefined;
  }
  const window = (place: number) => amounts((metric) => floats[FIGURES.length + 2 * METRICS.indexOf(metric) + place]!);
  const near = decodeNear(bytes.subarray(DEMAND_BYTES));
  const { extra, ...otherCounts } = named(COUNTS, (index) => counts[index]!);
  return {
    ...named(FLAGS, (index) => (bytes[1]! & (1 << index)) !== 0),
    ...otherCounts,
    extra: Math.max(0, extra - beyondPlacement({ extra: 0, near })),
    ...near && { near },
    ...named(FIGURES, (index) => floats[index]!),
    calm: window(0),
    alarm: window(1),
  };
}

/**
 * The demand record is republished when a metric has changed by this fraction of its old value or of its per-instance
 * target, whichever is larger.
 */
const REPUBLISH_SHARE = 0.02;
/**
 * A node's weight, latency and headroom, which rank the nodes, are republished when they have changed by this factor.
 */
const ORDER_FACTOR = 1.5;

/**
 * Returns the demand record to publish, which is `before` itself if nothing significant has changed, so that a quiet
 * service sends nothing. Weight, latency and headroom keep their old values after small changes, so that all nodes rank
 * the nodes alike.
 */
export function nextRecord(before: Demand | undefined, measured: Demand, { targets, p99Ms }: Policy): Demand {
  // Round to 32 bits as the encoding does, so that this node breaks ties like the nodes that read the record.
  const fresh = { ...measured, weight: Math.fround(measured.weight), latencyMs: Math.fround(measured.latencyMs) };
  if (before === undefined) return fresh;
  const steady = (figure: "weight" | "latencyMs" | "room"): number =>
    isWithin(ORDER_FACTOR, before[figure], fresh[figure]) ? before[figure] : fresh[figure];
  const next = { ...fresh, weight: steady("weight"), latencyMs: steady("latencyMs"), room: steady("room") };
  const hasMoved = (window: "calm" | "alarm"): boolean =>
    METRICS.some((metric) => {
      const old = before[window][metric];
      const now = next[window][metric];
      // With a latency target, changes in call rate and CPU count even if those metrics have no target, because scaling
      // by latency uses both.
      const unit = targets[metric] ?? (p99Ms !== undefined && (metric === "rps" || metric === "cpu") ? 1 : Infinity);
      return Math.abs(now - old) > REPUBLISH_SHARE * Math.max(old, unit);
    });
  const isSlowerOrFaster = p99Ms !== undefined &&
    !(isWithin(ORDER_FACTOR, before.p99Ms, next.p99Ms) && before.slowPerSecond === next.slowPerSecond);
  const exact = [...COUNTS, ...FLAGS, "weight", "latencyMs", "near"] as const;
  return exact.some((field) => before[field] !== next[field]) || hasMoved("calm") || hasMoved("alarm") ||
      isSlowerOrFaster
    ? next
    : before;
}

function isWithin(factor: number, a: number, b: number): boolean {
  return a <= b * factor && b <= a * factor;
}

function floatOffset(index: number): number {
  return 2 + 2 * COUNTS.length + 4 * index;
}

function named<Name extends string, T>(names: readonly Name[], valueAt: (index: number) => T): Record<Name, T> {
  return Object.fromEntries(names.map((name, index) => [name, valueAt(index)])) as Record<Name, T>;
}
