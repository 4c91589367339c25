/**
 * A connection costs as many bytes as five exchanges of records, and far more CPU time. So a node of a large cluster
 * keeps exchanging with its successor in the ring of ids. Unlike fixed random partners, the ring connects all nodes.
 * It spreads records slowly, so a random member takes the successor's turn whenever the ring may not be enough.
 */
import { MINUTE, SECOND } from "../../base/mod.ts";

/** The time between two exchanges with random members: after `hurry`, and otherwise. */
const RANDOM_MS_MIN = 30 * SECOND;
const RANDOM_MS_MAX = 5 * MINUTE;
/** Up to this many writers, or records of one writer, count as few. */
const FEW_MAX = 16;

/** Orders `peers` along the ring of ids, from the successor of `self` to its predecessor. */
export function ringAfter(self: string, peers: readonly string[]): string[] {
  const sorted = peers.toSorted();
  return [...sorted.filter((id) => id > self), ...sorted.filter((id) => id < self)];
}

/** Decides which periodic exchanges of a large cluster go to a random member. */
export class RandomTurns {
  #pauseMs: number = RANDOM_MS_MAX;

  constructor(private lastAtMs: number) {}

  /** Call it when an exchange has failed. */
  hurry(): void {
    this.#pauseMs = RANDOM_MS_MIN;
  }

  /**
   * Takes the writer of each record of an exchange that has brought too many to broadcast. Records mostly from a few
   * writers suggest that these nodes were cut off. They enter the ring at few places, so most nodes still lack them.
   */
  onCatchUp(writers: readonly string[]): void {
    const byWriter = Map.groupBy(writers, (writer) => writer);
    if (byWriter.size <= FEW_MAX || byWriter.values().some(({ length }) => length > FEW_MAX)) this.hurry();
  }

  /** Whether the exchange that begins now goes to a random member. */
  take(nowMs: number): boolean {
    if (nowMs < this.lastAtMs + this.#pauseMs) return false;
    this.lastAtMs = nowMs;
    this.#pauseMs = RANDOM_MS_MAX;
    return true;
  }
}
