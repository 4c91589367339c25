import { hashText, mixBits } from "../../../base/mod.ts";

/** The number of points (virtual nodes) per member. With 128, the members' shares of the ring differ by about 9 %. */
const POINTS = 128;
/**
 * The maximum number of members on the ring, because sorting more would take seconds. Those with the lowest hashes are
 * kept.
 */
export const RING_MEMBERS_MAX = 4_096;

/**
 * A ring of consistent hashing (Karger et al., 1997). A member's points depend on its id alone. So all callers agree on
 * the owner of a key, and a member that comes or goes moves only its own keys.
 */
export class HashRing {
  /** The members' ids; `memberAt` gives an index into it. */
  readonly ids: readonly string[];
  /**
   * The ring's points in ascending order. Each is encoded as its hash times `RING_MEMBERS_MAX`, plus the index of its
   * member.
   */
  readonly #points: Float64Array;

  /** `ids` must not be empty. */
  constructor(ids: readonly string[]) {
    const members = ids.map((id) => ({ id, hash: hashText(id) })).sort((a, b) => a.hash - b.hash);
    members.length = Math.min(members.length, RING_MEMBERS_MAX);
    this.ids = members.map(({ id }) => id);
    const points = this.#points = new Float64Array(members.length * POINTS);
    members.forEach(({ hash }, index) => {
      for (let point = 0; point < POINTS; point++) {
        points[index * POINTS + point] = mixBits(hash + Math.imul(point, 0x9e3779b9)) * RING_MEMBERS_MAX + index;
      }
    });
    points.sort();
  }

  /** The number of points. */
  get size(): number {
    return this.#points.length;
  }

  /** Returns the index of the first point at or after a key's hash. A result of `size` wraps around to 0. */
  placeOf(keyHash: number): number {
    const wanted = keyHash * RING_MEMBERS_MAX;
    let low = 0;
    for (let high = this.#points.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#points[middle]! < wanted) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the index of the member that owns the point at `place`, modulo the ring's size. */
  memberAt(place: number): number {
    return this.#points[place % this.#points.length]! & (RING_MEMBERS_MAX - 1);
  }
}
