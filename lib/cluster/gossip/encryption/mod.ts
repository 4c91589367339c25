/**
 * Sealing: the nodes of a cluster share a secret and seal gossip datagrams under it, so that nobody else can read,
 * forge or replay them.
 *
 * **A datagram**: key id (4), nonce (12), then sealed with AES-256-GCM: version (1), kind (1), sender (16), boot (6),
 * sequence (6), clock (6), payload; then the tag (16). Numbers are little-endian. It has at most 1,232 bytes, which
 * every link carries in one piece. An outsider sees a key's id, how long datagrams are, and when they are sent.
 *
 * **Nonces** are random, so 2^32 datagrams may be sealed under one key (`MESSAGES_PER_KEY_MAX`). 1,000 nodes that send
 * 30 a second make 2.6 billion of them in a day. Keys rotate daily, and earlier when more are sealed.
 *
 * **Keys** travel over authenticated streams only. A new key is handed on for `adoptMs` before any node seals under it,
 * or until one does. Then the others still open datagrams under the old key for an hour, or for a minute when a revoked
 * node knows it. The later of two keys wins, so nodes that rotate at once end up with one. A key whose time is still to
 * come was made while a clock was wrong: others refuse it, and it waits. Expiry follows the times inside the keys, not
 * the moment at which each node heard of them. Otherwise a key that one node has forgotten would be new again to it.
 *
 * **Replay.** Each start of a node is an epoch (its boot) with sequence numbers from 1. A receiver remembers a sender's
 * newest boot and a window of 992 numbers (RFC 6479). Clocks may be 10 minutes off.
 * - A receiver that restarts remembers nothing. So datagrams of the last 10 minutes can be played to it once.
 *   Membership and catalog take no harm, because their owners signed the versions that order them.
 * - A node that steps its clock by more than a minute begins a new boot. So a machine whose clock was wrong at its
 *   start is heard as soon as the clock is set.
 * - A boot looks older than the one before when the clock was set back in between. It is accepted from the moment at
 *   which its clock has passed everything that was heard.
 *
 * **A hostile member.** The secret is shared. So a member can send datagrams as another, and make others refuse that
 * one's datagrams or suspect it. It cannot change what another node says of itself. It has a certificate of the
 * authority; the remedy is to revoke it.
 *
 * `docs/internals/decisions/0023-gossip-is-sealed.md` has the alternatives and their figures.
 *
 * **Invariants.** Nothing is opened twice within the memory of a process. A datagram that has not been authenticated
 * changes nothing but a counter. Refusing one costs a look-up when its key id is unknown, and else the check of a tag.
 * Every table has a bound.
 */
export { type ClusterKey, createClusterKey, readKeys, writeKeys } from "./cluster_key.ts";
export {
  DATAGRAM_BYTES_MAX,
  DATAGRAM_OVERHEAD_BYTES,
  type DatagramHeader,
  DatagramKind,
  PAYLOAD_BYTES_MAX,
} from "./datagram_format.ts";
export { DatagramSeal, type Refusal, type RefusedDatagram } from "./datagram_seal.ts";
export { KeyRing, KEYS_MAX } from "./key_ring.ts";
export { DEFAULT_KEY_RING_OPTIONS, type KeyRingOptions } from "./key_ring_options.ts";
export { keyIdOf, MESSAGES_PER_KEY_MAX, SEAL_OVERHEAD_BYTES, SealingKey, SECRET_BYTES } from "./sealing_key.ts";
export { SENDER_BURST_MAX, SENDER_RATE_MAX } from "./sender_replay_table.ts";
