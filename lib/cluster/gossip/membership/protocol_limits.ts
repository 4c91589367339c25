import { MINUTE } from "../../../base/mod.ts";

/** The longest record of a member, in bytes: with its frame it fits into a packet of any path (1280 bytes of IPv6). */
export const RECORD_BYTES_MAX = 1_024;
/**
 * The maximum size of a user broadcast, in bytes. Broadcasts are attached to ping packets, in which the ping itself
 * takes little space.
 */
export const BROADCAST_BYTES_MAX = 900;
/** The longest address, in bytes of printable ASCII. */
export const ADDRESS_BYTES_MAX = 64;
/** The maximum size of a received packet: the largest UDP payload. */
export const PACKET_BYTES_MAX = 65_507;
/**
 * The maximum number of messages in a packet. A correct peer sends fewer: each message has at least 3 bytes, and useful
 * ones many more.
 */
export const PACKET_MESSAGES_MAX = 512;
/** The maximum number of members, not counting this node. A larger cluster should split its gossip into zones. */
export const MEMBERS_MAX = 10_000;
/** The maximum number of queued rumours about members. There is at most one per member. */
export const RUMOURS_MAX = MEMBERS_MAX + 1;
/** The maximum number of queued user broadcasts. Beyond it, the most-sent broadcast is evicted. */
export const BROADCASTS_MAX = 4_096;
/** The maximum number of concurrent probes that this node runs for other nodes. */
export const INDIRECT_PROBES_MAX = 256;
/**
 * The average number of nodes that forward a "failed" or "left" claim to the member concerned; in a smaller cluster,
 * all do. A live member refutes within a round trip, and a dead member is not contacted by thousands.
 */
export const GONE_ASKERS = 8;
/**
 * The maximum number of members that are told directly that they are suspect when another node's member list is merged.
 * The rest learn of it by gossip.
 */
export const ACCUSATIONS_PER_MERGE_MAX = 64;
/**
 * The number of rejected records after which the rest of a received state is ignored. Each may cost a signature check,
 * and a state can hold 10,000. An honest node sends few bad records, unless either node's clock is wrong.
 */
export const REFUSALS_PER_MERGE_MAX = 64;
/** The largest incarnation: the largest exact integer in JavaScript. */
export const INCARNATION_MAX = Number.MAX_SAFE_INTEGER;
/**
 * How far the incarnation in an unsigned claim of this node's failure may exceed its own. A claim beyond that is
 * ignored instead of refuted.
 */
export const INCARNATION_JUMP_MAX = 1_000;
/** If a member's address changes and changes back within this time, two processes are using its id. */
export const CONFLICT_WINDOW_MS = 1 * MINUTE;
/**
 * A node concludes that another process uses its key after this many records within `FOREIGN_WINDOW_MS` that have its
 * signature and rising incarnations, but that it did not write. Other nodes talk to only one of the two processes, so
 * such records are rare.
 */
export const FOREIGN_RECORDS_MAX = 3;
export const FOREIGN_WINDOW_MS = 10 * MINUTE;
