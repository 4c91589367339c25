import { type Coordinate, DIMENSIONS, SAME_PLACE_MS } from "./coordinate.ts";
import type { SampledPeer } from "./sampled_peer.ts";

/**
 * The number of most recently sampled peers that take part in each update of this node's coordinate. More peers
 * outweigh false coordinates and bad routes, but take longer to compute.
 */
export const SPRINGS_MAX = 32;
/**
 * Each spring is stored as a row of `ROW` numbers that begins with the peer's vector. The other constants are the
 * offsets of the remaining fields in that row.
 */
const HEIGHT = 8, RTT = 9, STIFFNESS = 10, FLOOR = 11, SAMPLED_AT = 12, ROW = 13;
/**
 * A spring pulls hardest when its strain (the relative error of its predicted round trip) is this many times the median
 * strain. With more strain its force falls again.
 */
const STRAIN_TIMES_MAX = 4;

/**
 * Models each recently sampled peer as a spring whose rest length is the measured round trip, and sums the springs'
 * forces on this node's coordinate.
 */
export class Springs {
  /**
   * The results of `pull`: `force` is the weighted sum of the forces on the coordinate's vector, `liftMs` that of the
   * forces on its height, and `weights` the sum of the weights.
   */
  readonly force = new Float64Array(DIMENSIONS);
  liftMs = 0;
  weights = 0;
  /** The number of springs whose strain exceeded `medianStrain` in the last call of `pull`. */
  strained = 0;
  readonly #peers: SampledPeer[] = [];
  readonly #rows = new Float64Array(SPRINGS_MAX * ROW);
  readonly #place = new Float64Array(DIMENSIONS);

  get count(): number {
    return this.#peers.length;
  }

  /**
   * Updates a peer's spring from its last sample; when all places are taken, a new peer replaces the oldest spring.
   * Springs with large errors are weakened, but never below the fraction `floor` of `stiffness`.
   */
  attach(peer: SampledPeer, stiffness: number, floor: number): void {
    if (this.#peers[peer.slot] !== peer) this.#peers[peer.slot = this.#freeSlot()] = peer;
    const rows = this.#rows;
    const at = peer.slot * ROW;
    const { vector, heightMs } = peer.coordinate;
    for (let axis = 0; axis < vector.length; axis++) rows[at + axis] = vector[axis]!;
    rows[at + HEIGHT] = heightMs;
    rows[at + RTT] = peer.rttMs;
    rows[at + STIFFNESS] = stiffness;
    rows[at + FLOOR] = floor;
    rows[at + SAMPLED_AT] = peer.sampledAt;
  }

  /**
   * Sums the springs' forces on a node's coordinate, and multiplies each spring's stiffness by `kept`. A spring's
   * strain is the error of its predicted round trip, divided by `shortMs + min(round trip, longMs)`.
   */
  pull({ vector, heightMs }: Coordinate, medianStrain: number, shortMs: number, longMs: number, kept: number): void {
    const rows = this.#rows, place = this.#place, force = this.force;
    for (let axis = 0; axis < vector.length; axis++) place[axis] = vector[axis]!;
    // Unrolled for eight axes, which takes a third of the time of a loop.
    const p0 = place[0]!, p1 = place[1]!, p2 = place[2]!, p3 = place[3]!;
    const p4 = place[4]!, p5 = place[5]!, p6 = place[6]!, p7 = place[7]!;
    let f0 = 0, f1 = 0, f2 = 0, f3 = 0, f4 = 0, f5 = 0, f6 = 0, f7 = 0;
    let weights = 0, liftMs = 0, strained = 0;
    for (let at = 0, end = this.count * ROW; at < end; at += ROW) {
      const d0 = p0 - rows[at]!, d1 = p1 - rows[at + 1]!, d2 = p2 - rows[at + 2]!, d3 = p3 - rows[at + 3]!;
      const d4 = p4 - rows[at + 4]!, d5 = p5 - rows[at + 5]!, d6 = p6 - rows[at + 6]!, d7 = p7 - rows[at + 7]!;
      const squares = (d0 * d0 + d1 * d1 + (d2 * d2 + d3 * d3)) + (d4 * d4 + d5 * d5 + (d6 * d6 + d7 * d7));
      const lengthMs = Math.sqrt(squares + SAME_PLACE_MS * SAME_PLACE_MS);
      const rttMs = rows[at + RTT]!, stiffness = rows[at + STIFFNESS]!;
      const residualMs = rttMs - lengthMs - heightMs - rows[at + HEIGHT]!;
      const squared = residualMs * residualMs;
      const medianMs = medianStrain * ((rttMs < longMs ? rttMs : longMs) + shortMs);
      strained += +(squared > medianMs * medianMs);
      // Weight the spring with Cauchy's function, so that a sample whose error is far above the median cannot dominate
      // the total force.
      const bound = STRAIN_TIMES_MAX * STRAIN_TIMES_MAX * medianMs * medianMs;
      const weightPerMs = stiffness * (bound + rows[at + FLOOR]! * squared) / ((bound + squared) * lengthMs);
      const pull = weightPerMs * residualMs;
      rows[at + STIFFNESS] = stiffness * kept;
      weights += weightPerMs * lengthMs;
      liftMs += pull * lengthMs;
      f0 += pull * d0, f1 += pull * d1, f2 += pull * d2, f3 += pull * d3;
      f4 += pull * d4, f5 += pull * d5, f6 += pull * d6, f7 += pull * d7;
    }
    force[0] = f0, force[1] = f1, force[2] = f2, force[3] = f3;
    force[4] = f4, force[5] = f5, force[6] = f6, force[7] = f7;
    this.weights = weights;
    this.liftMs = liftMs;
    this.strained = strained;
  }

  #freeSlot(): number {
    if (this.count < SPRINGS_MAX) return this.count;
    const rows = this.#rows;
    let oldest = 0;
    for (let at = ROW; at < rows.length; at += ROW) {
      if (rows[at + SAMPLED_AT]! < rows[oldest + SAMPLED_AT]!) oldest = at;
    }
    return oldest / ROW;
  }
}
