import { MIB } from "../../base/mod.ts";

/** The largest command, in bytes. */
export const COMMAND_BYTES_MAX = 16 * MIB;
/** The maximum number of disk writes in flight. Changes that arrive meanwhile are batched into the next write. */
export const WRITES_IN_FLIGHT_MAX = 16;
/** The maximum number of messages that wait for a disk write. Beyond it the oldest are dropped, as a network might. */
export const HELD_MESSAGES_MAX = 4_096;
/** The maximum bytes of committed entries given to the state machine in one batch; a single entry may be larger. */
export const APPLY_BYTES_MAX = 4 * MIB;
/** The maximum number of reads on one member that wait for confirmation, and likewise for the state machine. */
export const READS_WAITING_MAX = 65_536;
/** The maximum size of a snapshot piece. Only one piece per member is in flight. */
export const CHUNK_BYTES_MAX = 1 * MIB;
/** The longest name of a snapshot, in bytes of printable ASCII. */
export const SNAPSHOT_ID_BYTES_MAX = 128;
/**
 * While a snapshot is being sent, the log may grow to this multiple of `logBytesKept`. The entries after the snapshot
 * must still exist when it arrives, or the member would need another snapshot at once.
 */
export const KEPT_FOR_SNAPSHOT_FACTOR = 8;
/**
 * The number of election timeouts after which an unfinished write means a stalled disk. The member then neither leads
 * nor campaigns until the write finishes. A sole voter continues, since no other member could take over.
 */
export const STALLED_DISK_ELECTIONS = 4;
