/**
 * Whether a new member keeps pace (section 4.2.1 of the thesis). Each round it is sent what the log has at the
 * beginning of the round; it has caught up when a round was shorter than an election time-out. As a voter, it then
 * holds up a commit no longer than an election would.
 */
export class LearnerCatchUp {
  constructor(private targetIndex: number, private sinceMs: number) {}

  /** Looks at the member's progress; true once a round is done that was quick enough. */
  isDone(matchIndex: number, lastIndex: number, quickMs: number, nowMs: number): boolean {
    if (matchIndex < this.targetIndex) return false;
    const wasQuick = nowMs - this.sinceMs <= quickMs;
    this.targetIndex = lastIndex;
    this.sinceMs = nowMs;
    return wasQuick;
  }
}
