import { MINUTE, MS } from "../base/mod.ts";

/**
 * The number of axes of the coordinate space, the same on all nodes. Each costs 4 bytes on the wire, and more than 8
 * gain little.
 */
export const DIMENSIONS = 8;
/** The distance below which two points count as equal, with no direction between them. */
export const SAME_PLACE_MS = 0.001;
/** The lowest height. A height of 0 could never grow again under Dabek's rule (section 5.4); the value is serf's. */
export const HEIGHT_MS_MIN = 0.01 * MS;
/** The largest error value, which a node without samples has. The value is serf's. */
export const ERROR_MAX = 1.5;
/** The maximum magnitude of any component of a coordinate. */
export const EXTENT_MS_MAX = 1 * MINUTE;

/** A node's immutable position in a space whose distances predict round-trip times. */
export interface Coordinate {
  /** The node's Euclidean position, which models the network's core, in milliseconds. */
  readonly vector: readonly number[];
  /** The delay of the node's access link, which is part of every round trip (Dabek, section 5.4). */
  readonly heightMs: number;
  /** An offset for what the geometry does not explain; may be negative. Cell publishes 0. */
  readonly adjustmentMs: number;
  /** The usual relative error of the node's estimates, from 0 to `ERROR_MAX`. */
  readonly error: number;
}

/** Why a coordinate is rejected. */
export type CoordinateFlaw = "dimension" | "extent" | "height" | "error";

/** The valid range for each kind of flaw, as text for error messages. */
export const VALID_COORDINATE = {
  dimension: `a vector of ${DIMENSIONS} numbers`,
  extent: `numbers from -${EXTENT_MS_MAX} to ${EXTENT_MS_MAX}`,
  height: `a height from ${HEIGHT_MS_MIN} to ${EXTENT_MS_MAX}`,
  error: `an error from 0 to ${ERROR_MAX}`,
} as const;

/** Makes a vector. `Array.from` would give one whose numbers the runtime boxes, which makes distances slower. */
export function vectorOf(dimensions: number, partOf: (axis: number) => number): number[] {
  const vector = [0.5];
  for (let axis = 0; axis < dimensions; axis++) vector[axis] = partOf(axis);
  vector.length = dimensions;
  return vector;
}

/** Returns a random unit vector, used to separate two nodes at the same position (Dabek, section 2.4). */
export function randomDirection(dimensions: number, random: () => number): number[] {
  const vector = Array.from({ length: dimensions }, () => random() - 0.5);
  const length = Math.hypot(...vector);
  return vector.map((part, axis) => length > 0 ? part / length : Number(axis === 0));
}

/** The coordinate of a node without samples. */
export function origin(): Coordinate {
  return { vector: vectorOf(DIMENSIONS, () => 0), heightMs: HEIGHT_MS_MIN, adjustmentMs: 0, error: ERROR_MAX };
}

/** The estimated round trip between two nodes. Both coordinates have the same dimension. */
export function distanceMs(a: Coordinate, b: Coordinate): number {
  const plainMs = lengthBetween(a.vector, b.vector) + a.heightMs + b.heightMs;
  const adjustedMs = plainMs + a.adjustmentMs + b.adjustmentMs;
  return adjustedMs > 0 ? adjustedMs : plainMs;
}

/** The relative error to expect of `distanceMs(a, b)`. */
export function errorBetween(a: Coordinate, b: Coordinate): number {
  return (a.error + b.error) / 2;
}

/** The Euclidean distance. */
export function lengthBetween(a: readonly number[], b: readonly number[]): number {
  // Unrolled for the usual dimension, which halves the time.
  if (a.length === 8) {
    const d0 = a[0]! - b[0]!, d1 = a[1]! - b[1]!, d2 = a[2]! - b[2]!, d3 = a[3]! - b[3]!;
    const d4 = a[4]! - b[4]!, d5 = a[5]! - b[5]!, d6 = a[6]! - b[6]!, d7 = a[7]! - b[7]!;
    return Math.sqrt((d0 * d0 + d1 * d1 + (d2 * d2 + d3 * d3)) + (d4 * d4 + d5 * d5 + (d6 * d6 + d7 * d7)));
  }
  let squares = 0;
  for (let axis = 0; axis < a.length; axis++) {
    const difference = a[axis]! - b[axis]!;
    squares += difference * difference;
  }
  return Math.sqrt(squares);
}

/** The Euclidean distance from the origin. */
export function magnitudeOf(vector: readonly number[]): number {
  let squares = 0;
  for (let axis = 0; axis < vector.length; axis++) squares += vector[axis]! * vector[axis]!;
  return Math.sqrt(squares);
}

/** By how much an estimate can differ when a node has moved from one coordinate to another. */
export function movementMs(from: Coordinate, to: Coordinate): number {
  return lengthBetween(from.vector, to.vector) +
    Math.abs(to.heightMs + to.adjustmentMs - from.heightMs - from.adjustmentMs);
}

/** Returns why a coordinate is invalid, or undefined if it is valid. The comparisons are written so that NaN fails. */
export function flawOf(coordinate: Coordinate): CoordinateFlaw | undefined {
  const { vector, heightMs, adjustmentMs, error } = coordinate;
  if (vector.length !== DIMENSIONS) return "dimension";
  for (let axis = 0; axis < DIMENSIONS; axis++) {
    if (!(Math.abs(vector[axis]!) <= EXTENT_MS_MAX)) return "extent";
  }
  if (!(Math.abs(adjustmentMs) <= EXTENT_MS_MAX)) return "extent";
  // Allow for the wire's float32, which rounds the minimum height down.
  if (!(heightMs >= Math.fround(HEIGHT_MS_MIN) && heightMs <= EXTENT_MS_MAX)) return "height";
  return error >= 0 && error <= ERROR_MAX ? undefined : "error";
}
