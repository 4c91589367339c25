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

/** The functions of the members that a decision has left. If it has left none, all of them say what is wrong. */
export function chosen<F>(choice: Choice, functions: readonly F[]): readonly F[] {
  return typeof choice === "number" ? functions : choice.map((index) => functions[index]!);
}

/** A function that refused an object, and why. */
interface Attempt {
  readonly by: Encode | Decode;
  readonly refusal: unknown;
  readonly before: Attempt | undefined;
}

/**
 * What was refused inside the outermost union that is being tried, by the object or by its position in the message.
 * Unions around it would otherwise try it again, which takes time that doubles with every level. Scalars are tried again:
 * that costs less than remembering them.
 */
let attempts = new Map<unknown, Attempt>();
let isInUnion = false;

/** Runs a decoder in the middle of an encoder: what was refused by the one means nothing to the other. */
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
 * The result of the first function that takes a value. Throws the refusal of the one that got furthest.
 *
 * @param key What the functions read, if it has parts: the same one is not tried twice on it.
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
          // Nothing is left that could try the outermost one again.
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

/** The longer the path of a refusal, the longer the value looked right. */
function reachOf(refusal: unknown): number {
  return refusal instanceof Refusal ? refusal.at.length : -1;
}

/** Writes a value by the first function that takes it. */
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

/** Reads a string, a number or binary data by the first function that takes it. */
export function decodeFirstScalar(decoders: readonly Decode[], cursor: Cursor, depth: number, at?: string): unknown {
  const { position } = cursor;
  return firstThat(decoders, undefined, (decode) => {
    cursor.position = position;
    return decode(cursor, depth, at);
  });
}

/**
 * Reads a value with parts by the first function that takes it. What is read again counts as looked at, so that a message
 * cannot make this take long.
 */
export function decodeFirst(decoders: readonly Decode[], cursor: Cursor, depth: number, at?: string): unknown {
  const { position, elementsLeft } = cursor;
  let size = -1;
  return firstThat(decoders, position, (decode) => {
    if (size >= 0) cursor.scansLeft -= size;
    // An error ends the run: another member could only refuse the value for a reason that is none.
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
