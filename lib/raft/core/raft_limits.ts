import { MIB } from "../../base/mod.ts";

/** The largest command, in bytes. */
export const COMMAND_BYTES_MAX = 16 * MIB;
/** Writes that wait for the disk at a time; what comes meanwhile is gathered into the next one. */
export const WRITES_IN_FLIGHT_MAX = 16;
/** Messages that wait for the disk before they may be said; the oldest are dropped, as a network would. */
export const HELD_MESSAGES_MAX = 4_096;
/** Committed entries that the state machine is given at a time, in bytes; one entry may be larger. */
export const APPLY_BYTES_MAX = 4 * MIB;
/** Reads that wait to be confirmed, on one member; and as many that wait for the state machine. */
export const READS_WAITING_MAX = 65_536;
/** A piece of a snapshot, in bytes. One is under way to a member at a time. */
export const CHUNK_BYTES_MAX = 1 * MIB;
/** The longest name of a snapshot, in bytes of printable ASCII. */
export const SNAPSHOT_ID_BYTES_MAX = 128;
/**
 * The log may grow to so many times `logBytesKept` while a snapshot is on its way to a member: what follows the
 * snapshot has to be there when it has arrived, or the next one is due at once.
 */
export const KEPT_FOR_SNAPSHOT_FACTOR = 8;
/**
 * A write that takes so many election time-outs has a disk that stands still: the member stops leading and asks for no
 * votes until it is done. The sole voter goes on, since nobody could do better.
 */
export const STALLED_DISK_ELECTIONS = 4;
