import { MS } from "../base/mod.ts";
import {
  type Coordinate,
  distanceMs,
  ERROR_MAX,
  HEIGHT_MS_MIN,
  lengthBetween,
  magnitudeOf,
  randomDirection,
  SAME_PLACE_MS,
  vectorOf,
} from "./coordinate.ts";
import type { SampledPeer } from "./sampled_peer.ts";
import { Springs } from "./springs.ts";

/**
 * Each step moves the coordinate by this multiple of the springs' mean force. A value above 1 does not overshoot,
 * because the springs pull in different directions.
 */
const STEP_SHARE = 1.4;
/** Like `STEP_SHARE`, for the height. It is smaller because all springs pull the height along one axis. */
const HEIGHT_SHARE = 0.3;
/** A sample's weight in the moving averages of the error and of the round trip. */
const SAMPLE_WEIGHT = 0.1;
/**
 * A sample enters a moving average as at most this many times that average, so that a lying peer cannot raise the
 * average by much.
 */
const SAMPLE_TIMES_MAX = 3;
/** Timing differences below this are scheduler noise. */
const NOISE_MS = 0.5 * MS;
/** The lowest relative error assumed, whatever a peer claims. */
const ERROR_MIN = 0.01;
/** The maximum relative step by which the estimate of the median strain is adjusted. */
const MEDIAN_STEP = 0.5;
/**
 * A shorter round trip gives a stiffer spring, but the gain levels off below this fraction of the average round trip.
 */
const SHORT_SHARE = 0.1;
/**
 * The fraction of its stiffness that the spring to a very near peer keeps under any strain. The fraction shrinks as the
 * round trip grows.
 */
const SHORT_FLOOR = 0.1;
/**
 * The tolerated gap between a predicted and a measured round trip grows with the measured one, until that reaches this
 * fraction of the average round trip. So a lying peer gains no more tolerance by delaying its answers.
 */
const LONG_SHARE = 0.5;
/** A peer's spring has half its stiffness if the round trip to the peer is this many times the average. */
const LATE_TIMES = 3;
/**
 * A step is limited to the larger of this and the average round trip, since a node on a LAN may be far from its correct
 * position.
 */
const STRIDE_MS = 50 * MS;
/**
 * At step n every spring loses the fraction `steps / n` of its stiffness, limited to `min` and `max`. Early samples
 * fade quickly, because the coordinates of new peers change fast (Ledlie, section 6).
 */
const DECAY = { steps: 8, min: 0.02, max: 0.5 };
/**
 * A peer's spring has half its stiffness if the peer's coordinate has moved this many times as far as the average
 * peer's.
 */
const MOVE_TIMES = 3;
/** The number of initial steps that get a random offset, and its size as a fraction of the expected error. */
const NUDGE = { steps: 4, share: 0.05 };

/** A coordinate with a newly allocated vector, which the caller may modify. */
type Step = Coordinate & { readonly vector: number[] };

/**
 * Moves this node's network coordinate toward the point where the springs to its recent peers balance, with one round
 * of reweighted least squares per sample. `mod.ts` explains the springs and the three defences against lying peers.
 */
export class SpringRelaxation {
  readonly #springs = new Springs();
  #steps = 0;
  #usualRttMs = 0;
  #usualMoveMs = 0;
  /** The running median of the springs' strains. A strain is a spring's residual divided by its length. */
  #medianStrain = 1;

  constructor(private readonly random: () => number) {}

  /** The moving average of the round trips. */
  get usualRttMs(): number {
    return this.#usualRttMs;
  }

  /** The next coordinate, after a sample of `peer`. */
  step(own: Coordinate, peer: SampledPeer): Step {
    const { rttMs, coordinate: remote, movedMs } = peer;
    const missed = Math.abs(distanceMs(own, remote) - rttMs) / (rttMs + NOISE_MS);
    const weight = Math.max(SAMPLE_WEIGHT, 1 / ++this.#steps);
    this.#usualRttMs = averaged(this.#usualRttMs || rttMs, rttMs, weight);
    if (movedMs > 0) this.#usualMoveMs = averaged(this.#usualMoveMs || movedMs, movedMs, SAMPLE_WEIGHT);
    // A short round trip cannot be faked, so near peers keep a minimum stiffness. Without it, the nodes of one site can
    // stay far apart.
    const floor = SHORT_FLOOR * squared(this.#shortMs / (rttMs + this.#shortMs));
    this.#springs.attach(peer, this.#stiffnessOf(peer, own), floor);
    const error = Math.max(ERROR_MIN, averaged(own.error, Math.min(missed, ERROR_MAX), Math.min(weight, 0.5)));
    const isNudged = this.#steps <= NUDGE.steps || lengthBetween(own.vector, remote.vector) < SAME_PLACE_MS;
    return this.#relax(isNudged ? this.#nudged(own, peer) : own, error);
  }

  get #shortMs(): number {
    return SHORT_SHARE * this.#usualRttMs + NOISE_MS;
  }

  /**
   * Returns a spring's stiffness. It is higher for short round trips, since errors are relative, and for peers with a
   * low error.
   */
  #stiffnessOf({ rttMs, coordinate, movedMs }: SampledPeer, own: Coordinate): number {
    // Assume that the peer's error is at least this node's, since both measure the same round trips. A peer then gains
    // nothing by claiming a lower error ("Symmetry" in `mod.ts`).
    const doubt = own.error + Math.max(coordinate.error, own.error) + ERROR_MIN;
    // Weaken the spring of a peer whose coordinate moves much more than the others', since an honest peer is near its
    // equilibrium ("Sum of forces" in `mod.ts`).
    const restlessness = movedMs / (MOVE_TIMES * this.#usualMoveMs + own.error * rttMs + NOISE_MS);
    // Weaken the spring of a peer that claims to be much farther from the origin than this node, since honest nodes
    // stay centred on the origin.
    const usualMs = this.#usualRttMs;
    const reachMs = magnitudeOf(own.vector) + usualMs + Math.min(rttMs, usualMs) + NOISE_MS;
    const remoteness = magnitudeOf(coordinate.vector) / reachMs;
    const lateness = rttMs / (LATE_TIMES * usualMs);
    const distrust = (1 + squared(restlessness)) * (1 + squared(squared(squared(remoteness)))) *
      (1 + squared(squared(lateness)));
    return 1 / (doubt * (rttMs + SHORT_SHARE * usualMs) * distrust);
  }

  /**
   * Returns the coordinate with a small random offset. Springs alone cannot move a node out of its peers' line or plane
   * (Dabek, section 2.4).
   */
  #nudged(own: Coordinate, { rttMs }: SampledPeer): Coordinate {
    const direction = randomDirection(own.vector.length, this.random);
    const byMs = NUDGE.share * own.error * rttMs;
    const { vector, heightMs, adjustmentMs, error } = own;
    return {
      vector: vectorOf(vector.length, (axis) => vector[axis]! + byMs * direction[axis]!),
      heightMs,
      adjustmentMs,
      error,
    };
  }

  #relax(own: Coordinate, error: number): Step {
    const springs = this.#springs;
    const kept = 1 - Math.max(DECAY.min, Math.min(DECAY.max, DECAY.steps / this.#steps));
    springs.pull(own, this.#medianStrain, this.#shortMs, LONG_SHARE * this.#usualRttMs, kept);
    const { force, liftMs, weights, strained, count } = springs;
    this.#medianStrain = Math.max(ERROR_MIN, this.#medianStrain * (1 + MEDIAN_STEP * (2 * strained / count - 1)));
    // Damp the step if there are few springs, since they may all pull in one direction.
    const share = count / (count + 1) / weights;
    let squares = 0;
    for (let axis = 0; axis < force.length; axis++) squares += force[axis]! * force[axis]!;
    const stride = Math.min(STEP_SHARE * share, Math.max(STRIDE_MS, this.#usualRttMs) / Math.sqrt(squares));
    const vector = own.vector.slice();
    for (let axis = 0; axis < vector.length; axis++) vector[axis]! += stride * force[axis]!;
    const heightMs = Math.max(HEIGHT_MS_MIN, own.heightMs + HEIGHT_SHARE * share * liftMs);
    return { vector, heightMs, adjustmentMs: 0, error };
  }
}

function averaged(average: number, sample: number, weight: number): number {
  return average + weight * (Math.min(sample, SAMPLE_TIMES_MAX * average) - average);
}

function squared(value: number): number {
  return value * value;
}
