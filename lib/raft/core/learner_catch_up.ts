/**
 * Decides when a learner has caught up (section 4.2.1 of the Raft thesis). Each round replicates the log as it was at
 * the round's start. The learner has caught up when a round takes less than an election timeout: as a voter, it would
 * then delay a commit no longer than an election does.
 */
export class LearnerCatchUp {
  constructor(private targetIndex: number, private sinceMs: number) {}

  /**
   * Returns true once the learner has completed a replication round within `quickMs`. After a slower round, starts the
   * next one.
   */
  isDone(matchIndex: number, lastIndex: number, quickMs: number, nowMs: number): boolean {
    if (matchIndex < this.targetIndex) return false;
    const wasQuick = nowMs - this.sinceMs <= quickMs;
    this.targetIndex = lastIndex;
    this.sinceMs = nowMs;
    return wasQuick;
  }
}
