import type { EventStamp, Priority } from "../../net/wire/mod.ts";

/** The options of one call, which override the client's. */
export interface CallOptions {
  timeoutMs?: number;
  signal?: AbortSignal;
  /** The call's priority on an overloaded server. @default that of the parent call, else "medium" */
  priority?: Priority;
  /** The W3C `traceparent` that the call continues. @default that of the parent call */
  trace?: string;
  /** Lets `RpcClient.timing` tell where this call's time went. */
  isTimed?: boolean;
  /** Makes the call the delivery of an event. */
  event?: EventStamp;
  /** The HTTP request behind the call: see `Metadata.http`. */
  http?: Uint8Array;
  /** See `Metadata.span`. @default a new span, if this call is part of a recorded one */
  span?: string;
  /** See `Metadata.requestId`. @default that of the parent call */
  requestId?: string;
  /** The flow control window of the result stream. @default STREAM_WINDOW_BYTES, which is also the minimum */
  windowBytes?: number;
}
