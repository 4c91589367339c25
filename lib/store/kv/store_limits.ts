import { KIB, MIB, SECOND } from "../../base/mod.ts";

/** The longest key, in bytes of UTF-8. */
export const KEY_BYTES_MAX = 4 * KIB;
/** The largest value. */
export const VALUE_BYTES_MAX = 1 * MIB;
/** Operations in each branch of a transaction, and conditions before them. */
export const OPERATIONS_MAX = 128;
/** The largest command: the log takes no larger entries. */
export const COMMAND_BYTES_MAX = 16 * MIB;
/** The largest answer of a transaction; one that would have more is refused, and changes nothing. */
export const ANSWER_BYTES_MAX = 16 * MIB;
/** The keys and values of one page of a range; a single key may have more. */
export const PAGE_BYTES_MAX = 4 * MIB;
/** The changes that a watch is given at a time; a single revision may have more. */
export const BATCH_BYTES_MAX = 4 * MIB;
/**
 * A key costs about this beside its bytes and those of its value, in memory. It counts in every limit that is given in
 * bytes, so that many small keys don't take more than a few large ones.
 */
export const ENTRY_OVERHEAD_BYTES = 200;

/** Leases that may be held at a time. */
export const LEASES_MAX = 100_000;
/** Shorter ones would end while a new leader is elected. */
export const LEASE_TTL_MS_MIN = 1 * SECOND;
export const LEASE_TTL_MS_MAX = 365 * 24 * 3_600 * SECOND;

/** Sessions that may be open at a time; one more ends the longest unused. */
export const SESSIONS_MAX = 10_000;
/** All stored answers of all sessions; more than that ends the session with the largest ones. */
export const SESSION_BYTES_MAX = 64 * MIB;
/** Requests of one session whose answers the client has not acknowledged. */
export const SESSION_REQUESTS_MAX = 256;

/** Rules about who may read and write what. */
export const RULES_MAX = 1_000;
/** The longest name of a caller, in printable ASCII. */
export const CALLER_BYTES_MAX = 255;

/** Pages of ranges at old revisions that are kept ready, so that the next page costs nothing. */
export const HELD_REVISIONS_MAX = 16;
/** A piece of a checkpoint. */
export const PIECE_BYTES_MAX = 1 * MIB;
/**
 * Changes that one command makes, and keys that go with one lease. A small board makes them in some tens of milliseconds:
 * no command may hold up the log for long, and heartbeats with it.
 */
export const CHANGES_MAX = 1_000;
