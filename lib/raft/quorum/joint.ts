import { majorityReached, majorityVote, type VoteResult } from "./majority.ts";

/** The voters of a configuration and, during a joint configuration, the voters of the previous one. */
export interface Voters<Id> {
  readonly voters: readonly Id[];
  /** The voters of the previous configuration; empty unless the configuration is joint. */
  readonly outgoing: readonly Id[];
}

/** Returns the highest number that both a majority of `voters` and a majority of `outgoing` have reached. */
export function quorumReached<Id>({ voters, outgoing }: Voters<Id>, reachedBy: (voter: Id) => number): number {
  return Math.min(majorityReached(voters, reachedBy), majorityReached(outgoing, reachedBy));
}

/** Returns the result of a vote that needs a majority of both `voters` and `outgoing`. */
export function quorumVote<Id>(
  { voters, outgoing }: Voters<Id>,
  voteOf: (voter: Id) => boolean | undefined,
): VoteResult {
  const results = [majorityVote(voters, voteOf), majorityVote(outgoing, voteOf)];
  if (results.includes("lost")) return "lost";
  return results.includes("pending") ? "pending" : "won";
}
