/**
 * Membership: who is in the cluster and who is not any more, among machines that have no master to ask. The algorithm
 * is SWIM ("SWIM: Scalable Weakly-consistent Infection-style Process Group Membership Protocol", Das, Gupta, Motivala
 * 2002) with the three extensions of Lifeguard ("Lifeguard: Local Health Awareness for More Accurate Failure
 * Detection", Dadgar, Phillips, Currey 2018). One switch turns them off. So plain SWIM (`isPlainSwim`) is the same
 * code, and the difference can be measured. The pace follows memberlist, whose presets years of use have settled.
 *
 * **One probe at a time.** In each interval a node pings one other, the next in a random order of all (probe_order.ts).
 * If no answer comes in time, three other nodes ping it too, and a stream is tried (prober.ts). If nothing comes by the
 * end of the interval, the node is suspected. Neither the load per node nor the time until somebody notices a crash
 * depends on the number of nodes.
 *
 * **Suspicion before death.** A suspect has time to refute. It hears of the accusation and signs a record with a higher
 * incarnation, which beats everything that was said of the lower one. Claims about one member are ordered by
 * incarnation, and within it alive < suspect < failed < left. So all nodes end up with the same state, whatever the
 * order in which they hear claims (member_states.ts).
 *
 * **Lifeguard: doubt yourself first.** Most wrong accusations come from a slow accuser, which hears answers late.
 * - LHA-Probe (local_health_awareness.ts): a node that gets no answers, not even a nack from those it asked, or that is accused
 *   itself, raises its awareness score and probes more slowly.
 * - LHA-Suspicion (suspicion.ts): a suspicion that nobody confirms lasts six times as long as one that three have.
 * - Buddy system: a ping to a suspect carries the suspicion, so its answer carries the refutation.
 * - Beyond the paper: a process that was not running notices it by its own timers, and moves the deadlines of all
 *   others by that time.
 *
 * **Rumours ride along.** A node puts rumours into every packet that goes out anyway, and sends packets of its own while
 * it has some. The least-told rumour goes first, and each is told a number of times that grows with the logarithm of n
 * (broadcast_queue.ts). The driver's own broadcasts travel the same way, after the rumours about members. At rest only probes are
 * sent, and no timer runs for gossip.
 *
 * **Push/pull repairs what gossip missed.** Two nodes compare digests of 8 bytes over a stream, and exchange states
 * when they differ (push_pull_state.ts). If one holds a member for failed, that is an accusation, not a fact: a living
 * member refutes it. Failed members are tried again now and then, so a partition heals by itself. Only nodes that have
 * all moved to other addresses cannot be found that way. For them the driver goes on trying the contacts it has,
 * even when it knows somebody.
 *
 * **A living member does not stay gone.** Nobody signs that a member failed or left, because a dead one could not. Such
 * a claim is believed at once. A few of those who hear it tell the member, and so does any node that hears from it
 * later (`hasSpoken`). The member contradicts within a round trip.
 *
 * **Hostile members.**
 * - Owners sign their records (the driver's `RecordReader` checks that), and a node believes only incarnations whose
 *   record it has seen.
 * - Accusations carry no signature. They are believed only about a proven incarnation. The accused itself follows an
 *   unproven one at most INCARNATION_JUMP_MAX upwards (own_incarnation.ts), so nobody can push a member to the end of the
 *   numbers.
 * - A forged accusation costs its victim a refutation. Anybody with the cluster's key can forge one; the remedy is to
 *   revoke that node.
 * - A probe on behalf of another node goes to known members only.
 * - Every length is checked before it is used, and a packet with anything wrong is refused whole.
 *
 * **Invariants**, held by the simulations beside this (testing/):
 * - a member's incarnation never falls while it is remembered, and its owner has signed its record;
 * - a node that is alive and can be reached ends up alive with all, whatever was lost, doubled, late, cut, stalled or
 *   restarted;
 * - tables, queues and packets stay within the bounds of protocol_limits.ts; no input throws or loops;
 * - the tick that `nextAtMs` asks for leaves nothing due.
 *
 * `docs/internals/decisions/0019-membership-is-swim-with-lifeguard.md` has the alternatives, and figures for what Lifeguard is
 * worth.
 */
export type { Change, Effect } from "./membership_effect.ts";
export { BROADCAST_BYTES_MAX, BROADCASTS_MAX, RECORD_BYTES_MAX } from "./protocol_limits.ts";
export {
  isLive,
  type MemberState,
  type MemberView,
  type NodeId,
  type RecordFacts,
  type RecordReader,
} from "./member.ts";
export { Membership } from "./membership.ts";
export { LAN, LOCAL, type MembershipOptions, WAN } from "./membership_options.ts";
export { DIGEST_BYTES, STATE_BYTES_MAX } from "./push_pull_state.ts";
export type { MembershipStats } from "./stats.ts";
