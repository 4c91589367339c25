import { KIB, MIB, SECOND } from "../../base/mod.ts";

/** The longest key, in bytes of UTF-8. */
export const KEY_BYTES_MAX = 4 * KIB;
/** The maximum size of a value. */
export const VALUE_BYTES_MAX = 1 * MIB;
/** The maximum number of conditions in a transaction, and of operations in each branch. */
export const OPERATIONS_MAX = 128;
/** The largest command: the log takes no larger entries. */
export const COMMAND_BYTES_MAX = 16 * MIB;
/** The largest answer of a transaction; one that would have more is refused, and changes nothing. */
export const ANSWER_BYTES_MAX = 16 * MIB;
/** The maximum size of the keys and values in one page of a range; a single entry may exceed it. */
export const PAGE_BYTES_MAX = 4 * MIB;
/** The maximum size of the changes in one batch for a watch; a single revision may exceed it. */
export const BATCH_BYTES_MAX = 4 * MIB;
/**
 * The approximate memory per key, beyond its key and value bytes. It counts against all byte limits, so that many small
 * keys cannot use more memory than a few large ones.
 */
export const ENTRY_OVERHEAD_BYTES = 200;

/** The maximum number of leases. */
export const LEASES_MAX = 100_000;
/** The minimum TTL of a lease. A shorter lease would expire during a leader election. */
export const LEASE_TTL_MS_MIN = 1 * SECOND;
export const LEASE_TTL_MS_MAX = 365 * 24 * 3_600 * SECOND;

/** The maximum number of open sessions. Beyond it, the least recently used session ends. */
export const SESSIONS_MAX = 10_000;
/** The maximum total size of all sessions' stored answers. Beyond it, the session with the largest answers ends. */
export const SESSION_BYTES_MAX = 64 * MIB;
/** The maximum number of requests per session whose answers the client has not acknowledged. */
export const SESSION_REQUESTS_MAX = 256;

/** The maximum number of permission rules. */
export const RULES_MAX = 1_000;
/** The longest name of a caller, in printable ASCII. */
export const CALLER_BYTES_MAX = 255;

/** The maximum number of old revisions cached for paged range reads. */
export const HELD_REVISIONS_MAX = 16;
/** The maximum size of one piece of a checkpoint. */
export const PIECE_BYTES_MAX = 1 * MIB;
/**
 * The maximum number of changes per command, and of keys per lease. A small board applies that many in tens of
 * milliseconds, so no command delays the log and heartbeats for long.
 */
export const CHANGES_MAX = 1_000;
