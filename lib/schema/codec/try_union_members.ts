import type { GrowableBuffer } from "../../base/mod.ts";
import type { Choice } from "../unions/mod.ts";
import { type Cursor, SCANNED_MAX } from "./cursor.ts";
import { failure, Refusal } from "./codec_failure.ts";
import { REFUSED } from "./codec_source_builder.ts";
import { skip } from "./skip_value.ts";

/** A generated encoder; returns where the value ends. */
export type Encode = (value: unknown, writer: GrowableBuffer, position: number, depth: number, at?: string) => number;
/** A generated decoder. */
export type Decode = (cursor: Cursor, depth: number, at?: string) => unknown;

/**
 * Returns the functions of the union members that are still candidates. If none is, returns all, so that they explain
 * the error.
 */
export function chosen<F>(choice: Choice, functions: readonly F[]): readonly F[] {
  return typeof choice === "number" ? functions : choice.map((index) => functions[index]!);
}

/**
 * A failed attempt on a value: the union member's encoder or decoder that refused it, the reason, and the previous
 * failed attempt on the same value.
 */
interface Attempt {
  readonly by: Encode | Decode;
  readonly refusal: unknown;
  readonly before: Attempt | undefined;
}

/**
 * The refusals within the outermost union being tried, by object or by position in the message. Without this memo,
 * enclosing unions would retry them, and the time would double with every level. Scalars are cheaper to retry than to
 * remember.
 */
let attempts = new Map<unknown, Attempt>();
let isInUnion = false;

/**
 * Calls `run` with an empty `attempts` memo, and restores the outer memo afterwards. This lets an encoder run a decoder
 * without mixing their records of refused union members.
 */
export function apart<Result>(run: () => Result): Result {
  const outer = { attempts, isInUnion };
  attempts = new Map();
  isInUnion = false;
  try {
    return run();
  } finally {
    ({ attempts, isInUnion } = outer);
  }
}

/**
 * Returns the result of the first function that accepts the value. Otherwise throws the refusal that got furthest.
 *
 * @param key Identifies a composite value, so that no function is tried on it twice.
 */
function firstThat<F extends Encode | Decode, Result>(
  functions: readonly F[],
  key: unknown,
  run: (attempt: F) => Result,
): Result {
  const isOutermost = !isInUnion;
  isInUnion = true;
  let furthest: unknown = REFUSED;
  try {
    for (const by of functions) {
      let refusal = key === undefined ? undefined : refusalOf(key, by);
      if (refusal === undefined) {
        try {
          return run(by);
        } catch (thrown) {
          if (thrown !== REFUSED && !(thrown instanceof Refusal)) throw thrown;
          refusal = thrown;
          // Remember a failure only for a nested union, because the outermost value is never tried again.
          if (key !== undefined && !isOutermost) attempts.set(key, { by, refusal, before: attempts.get(key) });
        }
      }
      if (reachOf(refusal) > reachOf(furthest)) furthest = refusal;
    }
  } finally {
    if (isOutermost) {
      isInUnion = false;
      if (attempts.size > 0) attempts.clear();
    }
  }
  throw furthest;
}

function refusalOf(key: unknown, by: Encode | Decode): unknown {
  let attempt = attempts.get(key);
  while (attempt !== undefined && attempt.by !== by) attempt = attempt.before;
  return attempt?.refusal;
}

/** Returns how far into the value a refusal occurred, measured by the length of its path. */
function reachOf(refusal: unknown): number {
  return refusal instanceof Refusal ? refusal.at.length : -1;
}

/** Encodes a value with the first encoder that accepts it. */
export function encodeFirst(
  encoders: readonly Encode[],
  value: unknown,
  writer: GrowableBuffer,
  position: number,
  depth: number,
  at?: string,
): number {
  const key = typeof value === "object" ? value : undefined;
  return firstThat(encoders, key, (encode) => encode(value, writer, position, depth, at));
}

/** Decodes a string, a number or binary data with the first decoder that accepts it. */
export function decodeFirstScalar(decoders: readonly Decode[], cursor: Cursor, depth: number, at?: string): unknown {
  const { position } = cursor;
  return firstThat(decoders, undefined, (decode) => {
    cursor.position = position;
    return decode(cursor, depth, at);
  });
}

/**
 * Decodes a composite value with the first decoder that accepts it. Retries are charged to the scan budget, which
 * bounds the time.
 */
export function decodeFirst(decoders: readonly Decode[], cursor: Cursor, depth: number, at?: string): unknown {
  const { position, elementsLeft } = cursor;
  let size = -1;
  return firstThat(decoders, position, (decode) => {
    if (size >= 0) cursor.scansLeft -= size;
    // Throw an error, not a `Refusal`, so that no further union member is tried. With the scan budget used up, they
    // would fail for a misleading reason.
    if (cursor.scansLeft < 0) throw at === undefined ? REFUSED : failure(at, TOO_MANY_SCANS).toError();
    cursor.position = position;
    cursor.elementsLeft = elementsLeft;
    try {
      return decode(cursor, depth, at);
    } catch (error) {
      cursor.position = position;
      if (size < 0) size = Math.abs(skip(cursor));
      throw error;
    }
  });
}

const TOO_MANY_SCANS =
  `expected a value whose member of the union is found by reading at most ${SCANNED_MAX} values again, found more`;
