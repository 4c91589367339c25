/**
 * The decisions of a set of voters. Raft needs them in four places: how far the log is committed, who has won
 * an election, whether a leader is still followed, and whether a read may be answered. All four are one of two
 * functions: the highest number that a quorum has reached, and how a vote stands.
 *
 * A configuration is joint while members change (section 4.3 of "Consensus: Bridging Theory and Practice", Ongaro
 * 2014): a majority of the old voters and a majority of the new ones have to agree, each for itself. An empty half
 * agrees with everything, so a configuration that is not joint needs no case of its own.
 *
 * Nothing here has state or knows what an id is.
 */
export { quorumReached, quorumVote, type Voters } from "./joint.ts";
export { majorityReached, majorityVote, type VoteResult } from "./majority.ts";
