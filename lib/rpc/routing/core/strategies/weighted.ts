import type { TrackedInstance } from "../tracked_instance.ts";
import type { Strategy, StrategyKind } from "./strategy.ts";

/** Weighted round robin with even spacing: weights 2 and 1 give a b a, a b a. */
export const weighted: StrategyKind = { scope: "subset", isBlind: true, create: (random) => new EarliestFirst(random) };

/** Each instance is due again 1/weight after its turn, and a heap gives the earliest one: O(log n) for a pick. */
class EarliestFirst<T extends TrackedInstance> implements Strategy<T> {
  #candidates: readonly T[] = [];
  #heap: { readonly instance: T; dueAt: number }[] = [];

  constructor(private readonly random: () => number) {}

  pick(candidates: readonly T[]): T {
    if (candidates !== this.#candidates) this.#plan(candidates);
    const heap = this.#heap;
    const first = heap[0]!;
    first.dueAt += 1 / first.instance.share;
    let index = 0;
    for (let child = 1; child < heap.length; child = 2 * index + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.dueAt < heap[child]!.dueAt) child++;
      if (heap[child]!.dueAt > first.dueAt) break;
      heap[index] = heap[child]!;
      index = child;
    }
    heap[index] = first;
    return first.instance;
  }

  #plan(candidates: readonly T[]): void {
    this.#candidates = candidates;
    this.#heap = candidates.map((instance) => ({ instance, dueAt: this.random() / instance.share }))
      .sort((a, b) => a.dueAt - b.dueAt);
  }
}
