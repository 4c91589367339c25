import { sum } from "../base/mod.ts";
import { magnitudeOf } from "./coordinate.ts";

/** Rounds of the power iteration. Two axes that it cannot tell apart by then are equally good for a map. */
const ROUNDS = 100;

/** A projection of vectors onto the plane in which they vary most. */
export interface Plane {
  /** For each vector, its first two principal components. */
  readonly points: [x: number, y: number][];
  /** The share of the variance that the plane shows, from 0 to 1. */
  readonly shown: number;
}

/** Projects vectors of one dimension onto their first two principal components. */
export function pcaProjection(vectors: readonly (readonly number[])[]): Plane {
  const mean = (vectors[0] ?? []).map((_, axis) => sum(vectors.map((vector) => vector[axis]!)) / vectors.length);
  const centred = vectors.map((vector) => vector.map((part, axis) => part - mean[axis]!));
  const first = widestAxis(centred);
  const xs = centred.map((vector) => dot(vector, first));
  const rest = centred.map((vector, index) => vector.map((part, axis) => part - xs[index]! * first[axis]!));
  const second = widestAxis(rest);
  const ys = rest.map((vector) => dot(vector, second));
  const variance = sum(centred.map((vector) => dot(vector, vector)));
  const shown = variance === 0 ? 1 : Math.min(1, (dot(xs, xs) + dot(ys, ys)) / variance);
  return { points: xs.map((x, index) => [x, ys[index]!]), shown };
}

/** The unit vector along which centred vectors spread most; zeros if they do not spread. */
function widestAxis(vectors: readonly (readonly number[])[]): readonly number[] {
  let axis = vectors.reduce((longest, one) => dot(one, one) > dot(longest, longest) ? one : longest, vectors[0] ?? []);
  for (let round = 0; round < ROUNDS; round++) {
    const along = vectors.map((vector) => dot(vector, axis));
    const next = axis.map((_, part) => sum(vectors.map((vector, index) => along[index]! * vector[part]!)));
    const length = magnitudeOf(next);
    axis = next.map((part) => length > 0 ? part / length : 0);
  }
  return axis;
}

function dot(a: readonly number[], b: readonly number[]): number {
  return a.reduce((sum, part, axis) => sum + part * b[axis]!, 0);
}
