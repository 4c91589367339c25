/** The result of one trace under one rule. */
export interface Run {
  /** The instances of each second, starting ones included. */
  readonly counts: readonly number[];
  readonly slowCalls: number;
}

export function instanceSeconds({ counts }: Run): number {
  return counts.reduce((sum, count) => sum + count, 0);
}

/** The number of times that a series turns from rising to falling, or back. */
export function reversalsOf(counts: readonly number[]): number {
  const moves = counts.slice(1).map((count, index) => Math.sign(count - counts[index]!)).filter((move) => move !== 0);
  return moves.filter((move, index) => index > 0 && move !== moves[index - 1]).length;
}
