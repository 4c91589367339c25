/**
 * Quorum arithmetic. Raft needs a quorum for four decisions: how far the log is committed, who has won an election,
 * whether a leader still has its followers, and whether a read may be answered. Each uses one of two functions: the
 * highest number that a quorum has reached, or the result of a vote.
 *
 * A configuration is joint while its members change (section 4.3 of "Consensus: Bridging Theory and Practice", Ongaro
 * 2014). A quorum is then a majority of the old voters together with a majority of the new voters. An empty set of
 * voters agrees with everything, so an ordinary configuration needs no special case.
 *
 * These functions are pure, and generic in the type of the ids.
 */
export { quorumReached, quorumVote, type Voters } from "./joint.ts";
export type { VoteResult } from "./majority.ts";
