import {
  type Coordinate,
  DIMENSIONS,
  distanceMs,
  ERROR_MAX,
  flawOf,
  HEIGHT_MS_MIN,
  lengthBetween,
  origin,
  randomDirection,
  SAME_PLACE_MS,
  vectorOf,
} from "../coordinate.ts";
import { pullToOrigin, RTT_MS_MAX } from "../vivaldi.ts";
import type { SwarmNode } from "./simulated_swarm.ts";

/** c_c and c_e: the shares by which a sample moves the coordinate and the error (Dabek, sections 2.5 and 4.1). */
const STEP_SHARE = 0.25;
const ERROR_SHARE = 0.25;
/** The adjustment is half of the mean residual of so many samples. The value is serf's. */
const ADJUSTMENT_SAMPLES = 20;
/** The median of so many round trips to a peer counts. */
const FILTER_SAMPLES = 3;

/**
 * The reference of all comparisons: the algorithm and the values of hashicorp/serf. In Dabek's rule (figure 3) only the last
 * sample pulls. It has no defence against liars, and publishes every step.
 */
export class SerfReferenceNode implements SwarmNode {
  coordinate = origin();
  readonly #peers = new Map<string, { readonly window: number[]; samples: number; rttMs: number }>();
  readonly #residualsMs = new Float64Array(ADJUSTMENT_SAMPLES);
  #samples = 0;

  /** The axes beyond `dimensions` stay 0. */
  constructor(private readonly random: () => number, private readonly dimensions = DIMENSIONS) {}

  get published(): Coordinate {
    return this.coordinate;
  }

  observe(rttMs: number, remote: Coordinate, id: string): boolean {
    if (flawOf(remote) !== undefined || !(rttMs > 0 && rttMs <= RTT_MS_MAX)) return false;
    const next = this.#step(this.coordinate, remote, this.#filtered(rttMs, id));
    pullToOrigin(next.vector);
    if (flawOf(next) === undefined) this.coordinate = next;
    else this.#reset();
    return true;
  }

  estimateMs(id: string, coordinate: Coordinate): number {
    return this.#peers.get(id)?.rttMs ?? distanceMs(this.coordinate, coordinate);
  }

  #filtered(rttMs: number, id: string): number {
    let peer = this.#peers.get(id);
    if (peer === undefined) this.#peers.set(id, peer = { window: [], samples: 0, rttMs });
    peer.window[peer.samples++ % FILTER_SAMPLES] = rttMs;
    // Of two, this gives the higher one.
    const [a = rttMs, b = a, c = Infinity] = peer.window;
    return peer.rttMs = Math.max(Math.min(a, b), Math.min(Math.max(a, b), c));
  }

  #reset(): void {
    this.#peers.clear();
    this.#residualsMs.fill(0);
    this.#samples = 0;
    this.coordinate = origin();
  }

  #step(own: Coordinate, remote: Coordinate, rttMs: number): Coordinate & { readonly vector: number[] } {
    const residualMs = rttMs - distanceMs(own, remote);
    const weight = own.error / Math.max(own.error + remote.error, Number.EPSILON);
    const error = Math.min(ERROR_MAX, own.error + ERROR_SHARE * weight * (Math.abs(residualMs) / rttMs - own.error));
    const forceMs = STEP_SHARE * weight * residualMs;
    const lengthMs = lengthBetween(own.vector, remote.vector);
    const isApart = lengthMs > SAME_PLACE_MS;
    const direction = isApart
      ? own.vector.map((part, axis) => (part - remote.vector[axis]!) / lengthMs)
      : randomDirection(this.dimensions, this.random);
    const vector = vectorOf(DIMENSIONS, (axis) => own.vector[axis]! + forceMs * (direction[axis] ?? 0));
    const liftMs = isApart ? (own.heightMs + remote.heightMs) * forceMs / lengthMs : 0;
    const heightMs = Math.max(HEIGHT_MS_MIN, own.heightMs + liftMs);
    const plainMs = lengthBetween(vector, remote.vector) + heightMs + remote.heightMs;
    this.#residualsMs[this.#samples++ % ADJUSTMENT_SAMPLES] = rttMs - plainMs;
    const adjustmentMs = this.#residualsMs.reduce((sum, one) => sum + one) / (2 * ADJUSTMENT_SAMPLES);
    return { vector, heightMs, adjustmentMs, error };
  }
}
