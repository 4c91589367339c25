/** The result of a vote. It is "pending" while the missing answers can still change it. */
export type VoteResult = "won" | "lost" | "pending";

/** Returns the size of a majority of `voterCount` voters. */
export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/**
 * The highest number that a majority of the voters has reached, such as the last log index that each of them holds.
 * Infinity without voters, so that an empty half of a joint configuration never decides.
 */
export function majorityReached<Id>(voters: readonly Id[], reachedBy: (voter: Id) => number): number {
  if (voters.length === 0) return Infinity;
  const reached = voters.map(reachedBy).sort((a, b) => b - a);
  return reached[majorityOf(voters.length) - 1]!;
}

/**
 * Returns the result of a majority vote. `voteOf` returns undefined for a voter that has not answered. With no voters,
 * the vote is won.
 */
export function majorityVote<Id>(voters: readonly Id[], voteOf: (voter: Id) => boolean | undefined): VoteResult {
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const vote = voteOf(voter);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  const needed = voters.length === 0 ? 0 : majorityOf(voters.length);
  if (granted >= needed) return "won";
  return granted + missing >= needed ? "pending" : "lost";
}
