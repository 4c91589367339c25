import { type Bounds, KIB, MIB, MINUTE, SECOND, validateOptions } from "../../base/mod.ts";

/** The capacity limits and timeouts of a server. */
export interface ServerLimits {
  /**
   * Longest payload of one frame, in bytes. A longer request is skipped and answered with RESOURCE_EXHAUSTED. Larger
   * values let one call take more memory; data without end belongs into a stream.
   * @default 16 MiB
   */
  messageBytesMax: number;
  /**
   * The maximum number of calls in flight on one connection. Clients learn it from `hello` and queue further calls.
   * @default 1_024
   */
  connectionCallsMax: number;
  /**
   * The maximum number of calls in flight on all connections. Other instances of the service and the node agent may
   * exceed it by `connectionCallsMax`.
   * @default 16_384
   */
  callsMax: number;
  /**
   * The maximum number of connections. One more evicts the oldest idle connection. Other instances of the service and
   * the node agent may exceed it by `connectionCallsMax`.
   * @default 1_024
   */
  connectionsMax: number;
  /** The maximum number of calls that wait because of one method's `maxConcurrency`. @default 1_024 */
  queuedCallsMax: number;
  /**
   * The maximum number of a method's handlers that still run after their calls were cancelled or timed out. At this
   * limit the method refuses calls, so that handlers that never return cannot fill the memory.
   * @default 1_024
   */
  abandonedCallsMax: number;
  /** How long a new connection may stay silent before it is closed. @default 10_000 */
  handshakeMs: number;
  /** How long a peer with calls in flight may be silent before it is pinged. @default 30_000 */
  keepAliveIntervalMs: number;
  /** How long after such a ping a silent peer is disconnected. @default 60_000 */
  keepAliveTimeoutMs: number;
}

export const DEFAULT_LIMITS: ServerLimits = {
  messageBytesMax: 16 * MIB,
  connectionCallsMax: 1024,
  callsMax: 16 * 1024,
  connectionsMax: 1024,
  queuedCallsMax: 1024,
  abandonedCallsMax: 1024,
  handshakeMs: 10 * SECOND,
  keepAliveIntervalMs: 30 * SECOND,
  keepAliveTimeoutMs: 60 * SECOND,
};

/** Deadline of a call without streams whose caller and method set none. */
export const DEFAULT_TIMEOUT_MS = 30 * SECOND;
/** The flow control window of a stream: the maximum number of bytes sent but not yet consumed, in each direction. */
export const STREAM_WINDOW_BYTES = 256 * KIB;
/** Longest time that a deadline in milliseconds may be away; timers of the runtime hold 31 bits. */
export const TIMEOUT_MS_MAX = 2 ** 31 - 1;
/** The lowest allowed message limit, so that control frames always fit. */
const MESSAGE_BYTES_MIN = 4 * KIB;
const DURATION_MS_MAX = 60 * MINUTE;
const COUNT_MAX = 2 ** 20;
const BOUNDS: Bounds<ServerLimits> = {
  messageBytesMax: [MESSAGE_BYTES_MIN, 2 ** 31 - 1],
  connectionCallsMax: [1, COUNT_MAX],
  callsMax: [1, COUNT_MAX],
  connectionsMax: [1, COUNT_MAX],
  queuedCallsMax: [1, COUNT_MAX],
  abandonedCallsMax: [1, COUNT_MAX],
  handshakeMs: [1, DURATION_MS_MAX],
  keepAliveIntervalMs: [1, DURATION_MS_MAX],
  keepAliveTimeoutMs: [1, DURATION_MS_MAX],
};

/** Merges `given` over the default limits. Throws INVALID_ARGUMENT naming a limit that is out of bounds. */
export function validateLimits(given: Partial<ServerLimits> = {}): ServerLimits {
  return validateOptions("server", DEFAULT_LIMITS, given, BOUNDS);
}
