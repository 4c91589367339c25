/** Two ways to fill a gap without shared arithmetic, as references for `sharesOf`. */
import { seededRandom } from "../../../../base/mod.ts";

/** A step of demand on nodes whose records reach each other late. */
export interface DemandStep {
  readonly nodes: number;
  readonly first: number;
  readonly needed: number;
  readonly lateRounds: number;
  readonly seed: number;
}

const ROUNDS = 100;

/**
 * The highest number of instances. With "whole" each node fills the gap that it sees. With "part" each takes gap / nodes,
 * rounded at random, and then waits until its record has arrived.
 */
export function peakOfUncoordinatedRule(
  rule: "whole" | "part",
  { nodes, first, needed, lateRounds, seed }: DemandStep,
): number {
  const random = seededRandom(seed);
  const sum = (counts: readonly number[]): number => counts.reduce((all, count) => all + count, 0);
  const history = [Array.from({ length: nodes }, (_, index) => Math.floor((first + index) / nodes))];
  for (let round = 0; round < ROUNDS; round++) {
    const heard = history[Math.max(0, round - lateRounds)]!;
    history.push(history[round]!.map((count, index) => {
      const gap = needed - (sum(heard) - heard[index]! + count);
      if (rule === "whole") return Math.max(0, count + gap);
      return round % (lateRounds + 1) === 0 ? Math.max(0, count + Math.floor(gap / nodes + random())) : count;
    }));
  }
  return Math.max(...history.map(sum));
}
