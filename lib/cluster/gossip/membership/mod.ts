/**
 * Membership tracks which nodes are in the cluster and which have failed or left, without a master. The algorithm is
 * SWIM ("SWIM: Scalable Weakly-consistent Infection-style Process Group Membership Protocol", Das, Gupta, Motivala
 * 2002) with the three extensions of Lifeguard ("Lifeguard: Local Health Awareness for More Accurate Failure
 * Detection", Dadgar, Phillips, Currey 2018). `isPlainSwim` turns the extensions off in the same code, so their effect
 * can be measured. The timing follows memberlist, whose presets are proven by years of use.
 *
 * **One probe at a time.** In each interval a node pings one member, the next in a shuffled list (probe_order.ts). If
 * no answer arrives in time, three other nodes ping that member too, and a stream is tried (prober.ts). If there is no
 * answer by the end of the interval, the member becomes suspect. Neither the load per node nor the time to detect a
 * crash depends on the number of nodes.
 *
 * **Suspicion before failure.** A suspect has time to refute the accusation. It signs a record with a higher
 * incarnation, which overrides all claims about lower incarnations. Claims about one member are ordered by incarnation,
 * and then alive < suspect < failed < left. So all nodes reach the same state, in whatever order they receive the
 * claims (member_states.ts).
 *
 * **Lifeguard.** Most false accusations come from a slow accuser, which processes answers late.
 * - LHA-Probe (local_health_awareness.ts): a node that is accused, or gets no answers and not even nacks from its
 *   intermediaries, raises its awareness score and probes more slowly.
 * - LHA-Suspicion (suspicion.ts): an unconfirmed suspicion lasts six times as long as a suspicion that three nodes
 *   share.
 * - Buddy system: a ping to a suspect carries the suspicion, so the answer carries the refutation.
 * - Beyond the paper: a process that was paused detects the pause from its own timers, and extends all other nodes'
 *   deadlines by that time.
 *
 * **Rumours are piggybacked.** A node adds rumours to every outgoing packet, and sends extra packets while it has any.
 * The least-sent rumour goes first, and the number of retransmissions grows with the logarithm of n
 * (broadcast_queue.ts). The driver's broadcasts are sent the same way, after the rumours about members. A large
 * cluster sends the frequent ones along a ring, with a constant number of retransmissions (ring.ts). An idle cluster
 * sends only probes, and runs no gossip timer.
 *
 * **Push/pull repairs missed gossip.** Two nodes compare digests of 8 bytes over a stream, and exchange their states if
 * the digests differ (push_pull_state.ts). A member that the other node lists as failed only becomes suspect, so a live
 * member can refute that. Failed members are retried periodically, so a partition heals by itself. That fails only if
 * the nodes have all changed their addresses. For that case the driver keeps dialing its contacts, even when it knows
 * other members.
 *
 * **A live member does not stay marked as gone.** Claims that a member failed or left are unsigned, because a dead
 * member cannot sign. They are accepted at once. A few of the receivers forward the claim to the member, and so does
 * any node that later hears from it (`hasSpoken`). The member refutes the claim within a round trip.
 *
 * **Hostile members.**
 * - Each node signs its own record (the driver's `RecordReader` checks that), and a node accepts only incarnations
 *   whose record it has seen.
 * - Accusations are unsigned, and are accepted only for such a proven incarnation. The accused node refutes an unproven
 *   incarnation only up to INCARNATION_JUMP_MAX above its own (own_incarnation.ts), so an attacker cannot exhaust its
 *   incarnation numbers.
 * - A forged accusation costs its victim a refutation. Any node with the cluster's key can forge one; the remedy is to
 *   revoke that node.
 * - A probe on behalf of another node goes only to known members.
 * - Every length is checked before it is used, and a packet with any error is rejected whole.
 *
 * **Invariants**, checked by the simulations in testing/:
 * - a known member's incarnation never decreases, and the member has signed its record;
 * - all nodes eventually see a live, reachable node as alive, despite loss, duplication, delay, partitions, stalls and
 *   restarts;
 * - tables, queues and packets stay within the bounds of protocol_limits.ts; no input throws or loops;
 * - a tick at `nextAtMs` leaves no work overdue.
 *
 * `docs/internals/decisions/0019-membership-is-swim-with-lifeguard.md` has the alternatives, and measurements of
 * Lifeguard's benefit.
 */
export type { Change, Effect } from "./membership_effect.ts";
export { isLive, type MemberState, type MemberView, type RecordFacts } from "./member.ts";
export { Membership } from "./membership.ts";
export { LAN, LOCAL, type MembershipOptions, WAN } from "./membership_options.ts";
export { DIGEST_BYTES, STATE_BYTES_MAX } from "./push_pull_state.ts";
export type { MembershipStats } from "./stats.ts";
