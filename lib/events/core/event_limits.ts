import { MIB, MINUTE, SECOND } from "../../base/mod.ts";

export { assertPublishable, KEY_LENGTH_MAX, PAYLOAD_BYTES_MAX } from "../../schema/mod.ts";

/** The keys of a handler are hashed into this many shards. All nodes must agree on it. */
export const SHARDS = 1024;
/** The maximum number of events that one instance runs at once, and that one publishing node has in flight to it. */
export const WINDOW = 64;

/** Publishing fails while this many events, or this many bytes of them, wait on the node. */
export const WAITING_EVENTS_MAX = 100_000;
export const WAITING_BYTES_MAX = 1024 * MIB;
/**
 * Limits the waiting events of one publishing service to this fraction of the node's storage capacity that other
 * publishers do not use.
 */
export const PUBLISHER_SHARE_MAX = 0.9;
/** The maximum number of characters of the error message in a dead letter. */
export const ERROR_LENGTH_MAX = 2000;

/**
 * When an instance crashes, any of its running events may be the cause. After `SUSPECT_CRASHES` crashes an event is a
 * suspect, and an instance runs one suspect at a time. After `CRASHES_MAX`, which is below the threshold of a crash
 * loop, the event becomes a dead letter.
 */
export const SUSPECT_CRASHES = 2;
export const CRASHES_MAX = 4;
/** An event gains one priority level each time that it has waited this long. */
export const AGING_MS = 30 * SECOND;
/** The events of a handler that no node declares become dead letters after this time. A service may be moving meanwhile. */
export const ORPHAN_MS = 1 * MINUTE;

/** The maximum number of entries in a node's demand report. There is one for each handler and instance. */
export const DEMANDS_MAX = 10_000;
/**
 * The interval at which a node reports its instances and their load to each node that has opened an event channel to
 * it.
 */
export const REPORT_MS = 1 * SECOND;
/**
 * The timeout for a peer's next load report. After it, the channel to that peer counts as lost, and its events are sent
 * to other instances.
 */
export const SILENCE_MS_MAX = 10 * SECOND;
