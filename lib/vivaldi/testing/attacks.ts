import type { Coordinate } from "../coordinate.ts";

/** What a lying node knows when it answers a probe. */
export interface ProbeContext {
  /** The coordinate that it would give if it were honest. */
  readonly honest: Coordinate;
  readonly rttMs: number;
  /** Samples that each node has taken so far. */
  readonly round: number;
  readonly random: () => number;
}

/** A lying node's answer. It can delay the answer, and never hasten it. */
export type Attack = (probe: ProbeContext) => { readonly coordinate: Coordinate; readonly rttMs: number };

/** The attacks of Kaafar et al. 2006 and Chan-Tin et al. 2009. The liars collude, and claim an error of 1 %. */
export const ATTACKS = {
  /** Claims a place a second away from the true one. */
  inflation: ({ honest, rttMs }) => ({ coordinate: claim(honest, shifted(honest, 1000)), rttMs }),
  /** Claims the origin without a height, which looks near to every node. */
  deflation: ({ honest, rttMs }) => ({
    coordinate: { ...claim(honest, honest.vector.map(() => 0)), heightMs: 0.01, adjustmentMs: 0 },
    rttMs,
  }),
  /** Claims another place each time, and delays the answer by up to half a second. */
  oscillation: ({ honest, rttMs, random }) => ({
    coordinate: claim(honest, honest.vector.map(() => 400 * (random() - 0.5))),
    rttMs: rttMs + 500 * random(),
  }),
  /** Moves away by a millisecond a round, so that no single step stands out. */
  drift: ({ honest, rttMs, round }) => ({ coordinate: claim(honest, shifted(honest, round)), rttMs }),
  /** Claims a place 200 ms off the centre, and answers 450 ms late. */
  delay: late(200, 450),
  /** Claims a place a second off the centre, and answers 2 s late. */
  "long delay": late(1000, 2000),
} satisfies Record<string, Attack>;

/** A steady delay makes a far place look true. */
function late(placeMs: number, delayMs: number): Attack {
  return ({ honest, rttMs }) => ({ coordinate: claim(honest, honest.vector.with(0, placeMs)), rttMs: rttMs + delayMs });
}

function claim(honest: Coordinate, vector: readonly number[]): Coordinate {
  return { ...honest, vector, error: 0.01 };
}

function shifted({ vector }: Coordinate, byMs: number): number[] {
  return vector.map((part, axis) => axis === 0 ? part + byMs : part);
}
