/**
 * Encrypts ("seals") gossip datagrams with a key that all nodes of the cluster share, so that outsiders cannot read,
 * forge or replay them.
 *
 * **A datagram**: key id (4), nonce (12), then encrypted with AES-256-GCM: version (1), kind (1), sender (16), boot
 * (6), sequence (6), clock (6), payload; then the tag (16). Numbers are little-endian. A datagram has at most 1,232
 * bytes, which every link carries without fragmentation. An outsider sees only the key id, and the size and timing of
 * datagrams.
 *
 * **Nonces** are random, so one key may encrypt 2^32 datagrams (`MESSAGES_PER_KEY_MAX`). 1,000 nodes that each send 30
 * a second produce 2.6 billion a day. Keys rotate daily, or earlier under more traffic.
 *
 * **Keys** are sent only over authenticated streams. A node starts to encrypt with a new key after `adoptMs`, or as
 * soon as another node does. The old key still decrypts for an hour, or for a minute if a revoked node knows it. The
 * later of two keys wins, so nodes that rotate simultaneously converge on one key. A key dated in the future comes from
 * a wrong clock: other nodes reject it, and it stays unused until its time. Expiry follows the keys' creation times,
 * not the time at which each node received them. Otherwise a node could receive a key that it has dropped, and take it
 * for new.
 *
 * **Replay.** Each start of a node begins an epoch (its boot) with sequence numbers from 1. A receiver remembers each
 * sender's newest boot and a window of 992 sequence numbers (RFC 6479). Clocks may differ by 10 minutes.
 * - A restarted receiver remembers nothing, so datagrams from the last 10 minutes can be replayed to it once. That does
 *   not harm the membership or the catalog, whose updates are ordered by signed versions.
 * - A node whose clock steps by more than a minute begins a new boot. So a machine that started with a wrong clock is
 *   accepted as soon as the clock is corrected.
 * - If a clock is set back between two boots, the new boot looks older than the previous boot. It is accepted once its
 *   clock has passed the latest time received from that sender.
 *
 * **A hostile member.** Because the key is shared, a member can impersonate another member in datagrams, and make other
 * nodes reject or suspect the victim. It cannot change the victim's signed records. The remedy is to revoke the hostile
 * member's certificate.
 *
 * `docs/internals/decisions/0023-gossip-uses-one-key.md` has the alternatives.
 *
 * **Invariants.** A process never accepts the same datagram twice, as far as it remembers. An unauthenticated datagram
 * changes nothing but a counter. Rejecting it costs one lookup if its key id is unknown, and otherwise one tag check.
 * Every table is bounded.
 */
export { type ClusterKey, readKeys, writeKeys } from "./cluster_key.ts";
export { type DatagramHeader, DatagramKind, PAYLOAD_BYTES_MAX } from "./datagram_format.ts";
export { DatagramSeal, type Refusal, type RefusedDatagram } from "./datagram_seal.ts";
export { KeyRing, KEYS_MAX } from "./key_ring.ts";
export { DEFAULT_KEY_RING_OPTIONS, type KeyRingOptions } from "./key_ring_options.ts";
export { keyIdOf, MESSAGES_PER_KEY_MAX, SEAL_OVERHEAD_BYTES, SealingKey, SECRET_BYTES } from "./sealing_key.ts";
