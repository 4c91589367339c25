import { type Bounds, KIB, MIB, MINUTE, SECOND, validateOptions } from "../../base/mod.ts";

/** What a server will carry at once. */
export interface ServerLimits {
  /**
   * Longest payload of one frame, in bytes. A longer request is skipped and answered with RESOURCE_EXHAUSTED. Larger
   * values let one call take more memory; data without end belongs into a stream.
   * @default 16 MiB
   */
  messageBytesMax: number;
  /** Calls in flight on one connection. Clients learn it from `hello` and queue what is beyond it. @default 1_024 */
  connectionCallsMax: number;
  /**
   * Calls in flight on all connections together. Other instances of the service and the node agent may have
   * `connectionCallsMax` beyond it.
   * @default 16_384
   */
  callsMax: number;
  /**
   * Connections. When one more comes, the oldest one without a call in flight makes room. Other instances of the service and the
   * node agent may have `connectionCallsMax` beyond it.
   * @default 1_024
   */
  connectionsMax: number;
  /** Calls that wait for a place in one method's `maxConcurrency`. @default 1_024 */
  queuedCallsMax: number;
  /**
   * Calls of one method whose caller was told that they failed (cancelled, deadline) while the handler still runs. At
   * this many, further calls of the method are refused: a handler that never returns must not fill the memory.
   * @default 1_024
   */
  abandonedCallsMax: number;
  /** How long a new connection may say nothing. @default 10_000 */
  handshakeMs: number;
  /** @default 30_000 */
  keepAliveIntervalMs: number;
  /** @default 60_000 */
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
/** Bytes that one direction of a stream may have sent beyond what was consumed. */
export const STREAM_WINDOW_BYTES = 256 * KIB;
/** Longest time that a deadline in milliseconds may be away; timers of the runtime hold 31 bits. */
export const TIMEOUT_MS_MAX = 2 ** 31 - 1;
/** A control frame must fit whatever the limit for messages is. */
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

/** The defaults with `given` in their place. Throws INVALID_ARGUMENT naming the limit and its bounds. */
export function validateLimits(given: Partial<ServerLimits> = {}): ServerLimits {
  return validateOptions("server", DEFAULT_LIMITS, given, BOUNDS);
}
