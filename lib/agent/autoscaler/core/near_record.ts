import { ByteReader, ByteWriter, ifWellFormed } from "../../../base/mod.ts";

/** The first 8 digits of a node's id. */
export type ShortId = string;

/** The calls that one node makes to a service. */
export interface CallerRate {
  readonly node: ShortId;
  /** Calls a second. */
  readonly rate: number;
}

/** The caller that a near replica was started for. */
export interface NearCause extends CallerRate {
  /**
   * `from` is the node that had the caller's nearest instance before the near replica started. `beforeMs` is the
   * caller's round-trip time to that node.
   */
  readonly from: ShortId;
  readonly beforeMs: number;
  /** The caller's round-trip time to the near replica. */
  readonly afterMs: number;
}

/** A replica that a node runs in addition to the placement, because the node is near callers. */
export interface NearReplica {
  /**
   * A node publishes "claimed" before it starts the replica, so that two nodes do not both start one when only one more
   * is allowed.
   */
  readonly state: "claimed" | "running";
  readonly cause: NearCause;
}

/** The section that is appended to the demand record of a service with `near`. */
export interface NearRecord {
  /** Whether the node would start a near replica. */
  readonly isEligible: boolean;
  readonly replica: NearReplica | undefined;
  /** The nodes that keep calling this node's instances. */
  readonly callers: readonly CallerRate[];
}

/**
 * The maximum length of `NearRecord.callers`. The whole demand record has to fit into a gossip message of 200 bytes.
 */
export const CALLERS_MAX = 16;
const ID_BYTES = 4;
const FLOAT16_MAX = 65_504;
const STATES = [undefined, "claimed", "running"] as const;

/** Returns the prefix of a node id that identifies the node in a record. */
export function shortId(node: string): ShortId {
  return node.slice(0, 2 * ID_BYTES);
}

/**
 * Rounds a value to the precision of a record, so that the publishing node decides on the same values as the other
 * nodes.
 */
export function roundAsRecorded(figure: number): number {
  return Math.f16round(Math.min(figure, FLOAT16_MAX));
}

/** Encodes a `NearRecord`. */
export function encodeNear({ isEligible, replica, callers }: NearRecord): Uint8Array {
  const writer = new ByteWriter().uint8(Number(isEligible)).uint8(STATES.indexOf(replica?.state));
  const write = (node: ShortId, ...figures: number[]): void => {
    writer.raw(Uint8Array.fromHex(node)).raw(new Uint8Array(Float16Array.from(figures, roundAsRecorded).buffer));
  };
  if (replica !== undefined) {
    write(replica.cause.node, replica.cause.rate);
    write(replica.cause.from, replica.cause.beforeMs, replica.cause.afterMs);
  }
  writer.uint8(callers.length);
  for (const { node, rate } of callers) write(node, rate);
  return writer.finish();
}

/**
 * Decodes a `NearRecord`. Returns undefined if it is malformed or has a negative or infinite value. Later versions may
 * append fields.
 */
export function decodeNear(bytes: Uint8Array): NearRecord | undefined {
  return ifWellFormed(() => read(new ByteReader(bytes)));
}

function read(reader: ByteReader): NearRecord | undefined {
  let isValid = true;
  const id = (): ShortId => reader.view(ID_BYTES, "a node").toHex();
  const figure = (): number => {
    const { buffer, byteOffset } = reader.view(2, "a figure");
    const value = new DataView(buffer, byteOffset).getFloat16(0, true);
    isValid &&= value >= 0 && value < Infinity;
    return value;
  };
  const isEligible = (reader.uint8("the flags") & 1) !== 0;
  const stateIndex = reader.uint8("the state");
  if (stateIndex >= STATES.length) return undefined;
  const state = STATES[stateIndex];
  const replica = state &&
    { state, cause: { node: id(), rate: figure(), from: id(), beforeMs: figure(), afterMs: figure() } };
  const length = reader.uint8("the number of callers");
  const callers = Array.from({ length }, () => ({ node: id(), rate: figure() }));
  return isValid ? { isEligible, replica, callers } : undefined;
}
