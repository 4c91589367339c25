import { HashRing } from "../hash_ring.ts";
import type { TrackedInstance } from "../tracked_instance.ts";
import type { Strategy, StrategyKind } from "./strategy.ts";

/** An instance takes calls of its keys up to this many times the mean load. Less moves keys more often. */
export const LOAD_FACTOR = 1.25;
/**
 * The load that an instance always accepts. A few concurrent calls are no overload, and callers expect them on one
 * instance.
 */
export const LOAD_BOUND_MIN = 16;

/**
 * Calls with the same key go to the same instance, from every caller. A call whose instance has more than its share in
 * flight goes to the next one on the ring (Mirrokni et al., "Consistent Hashing with Bounded Loads", 2018).
 */
export const consistentHash: StrategyKind = { scope: "owners", create: () => new BoundedRing() };

class BoundedRing<T extends TrackedInstance> implements Strategy<T> {
  #candidates: readonly T[] = [];
  /** The ring is kept when candidates are removed, so that the keys of the others do not move. */
  #ring: HashRing | undefined;
  #ringIds: ReadonlySet<string> = new Set();
  /** The instances by their member index in the hash ring; undefined for a member that is no longer a candidate. */
  #members: (T | undefined)[] = [];

  pick(candidates: readonly T[], _nowMs: number, keyHash: number): T {
    if (candidates !== this.#candidates) this.#learn(candidates);
    const ring = this.#ring!;
    const first = ring.placeOf(keyHash);
    let loadPerWeight = -1;
    for (let place = first; place < first + ring.size; place++) {
      const member = this.#members[ring.memberAt(place)];
      if (member === undefined) continue;
      if (member.inFlight < LOAD_BOUND_MIN) return member;
      if (loadPerWeight < 0) loadPerWeight = meanLoad(candidates);
      if (member.inFlight < LOAD_FACTOR * loadPerWeight * member.share) return member;
    }
    return candidates[0]!;
  }

  #learn(candidates: readonly T[]): void {
    const byId = new Map(candidates.map((instance) => [instance.globalId, instance]));
    if (!candidates.every(({ globalId }) => this.#ringIds.has(globalId))) {
      this.#ringIds = new Set([...byId.keys(), ...this.#ringIds.size < 2 * byId.size ? this.#ringIds : []]);
      this.#ring = new HashRing([...this.#ringIds]);
    }
    this.#candidates = candidates;
    this.#members = this.#ring!.ids.map((id) => byId.get(id));
  }
}

/** Calls in flight for one unit of weight, the call that is being placed included. */
function meanLoad(candidates: readonly TrackedInstance[]): number {
  let calls = 1;
  let weight = 0;
  for (let index = 0; index < candidates.length; index++) {
    calls += candidates[index]!.inFlight;
    weight += candidates[index]!.share;
  }
  return calls / weight;
}
