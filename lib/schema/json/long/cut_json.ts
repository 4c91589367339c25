import { CellError } from "../../../base/mod.ts";
import {
  BACKSLASH,
  CLOSE_LIST,
  CLOSE_OBJECT,
  COMMA,
  DEPTH_MAX,
  OPEN_LIST,
  OPEN_OBJECT,
  QUOTE,
  tooDeep,
} from "./nesting_gauge.ts";

/** The text between two offsets. */
interface Span {
  readonly start: number;
  readonly end: number;
}

/**
 * A run of consecutive elements of a JSON array or object that is parsed as one unit. It excludes the commas and
 * brackets around it.
 */
export interface Piece extends Span {
  /** The approximate number of JSON values in the piece at any depth, excluding those in `long`. */
  readonly valueCount: number;
  /** The piece's last element, if that is large enough to be split into pieces itself. */
  readonly long: LongValue | undefined;
}

/**
 * A JSON array or object that is too large to parse at once, and is split into `pieces`. Its span includes the
 * brackets.
 */
export interface LongValue extends Span {
  readonly valueCount: number;
  readonly pieces: readonly Piece[];
}

/**
 * The scanner's state for an array or object whose closing bracket is still ahead. Each count is the number of values
 * scanned before that point.
 */
interface OpenValue {
  start: number;
  countAtStart: number;
  pieces: Piece[] | undefined;
  pieceStart: number;
  countAtPiece: number;
  long: LongValue | undefined;
}

/**
 * Splits JSON text into pieces that can be parsed separately. Returns the whole text as the root piece, with the pieces
 * of large arrays and objects nested in it. A piece ends at the first comma after `valuesMax` values. Only brackets are
 * checked here. Throws INVALID_ARGUMENT that begins with `what`.
 */
export function cutJson(text: string, what: string, valuesMax: number): Piece {
  // One reusable object for each depth. Allocating millions of them would pile up garbage.
  const levels = Array.from({ length: DEPTH_MAX + 1 }, (): OpenValue => (
    { start: -1, countAtStart: 0, pieces: undefined, pieceStart: 0, countAtPiece: 0, long: undefined }
  ));
  let depth = 0;
  let count = 0;
  let open = levels[0]!;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at);
    else if (code === OPEN_LIST || code === OPEN_OBJECT) {
      if (open.long !== undefined) throw unexpected(text, at, what);
      if (++depth > DEPTH_MAX) throw tooDeep(what);
      open = levels[depth]!;
      open.start = at;
      open.pieceStart = at + 1;
      open.countAtStart = open.countAtPiece = ++count;
      open.pieces = undefined;
    } else if (code === COMMA) {
      if (depth === 0) throw unexpected(text, at, what);
      if (++count - open.countAtPiece > valuesMax) endPiece(open, at, count);
    } else if (code === CLOSE_LIST || code === CLOSE_OBJECT) {
      if (text.charCodeAt(open.start) !== (code === CLOSE_LIST ? OPEN_LIST : OPEN_OBJECT)) {
        throw unexpected(text, at, what);
      }
      const closed = open;
      const valueCount = count - closed.countAtStart;
      open = levels[--depth]!;
      if (valueCount <= valuesMax) continue;
      endPiece(closed, at, count);
      open.long = { start: closed.start, end: at + 1, valueCount, pieces: closed.pieces! };
    }
  }
  if (depth > 0) throw unexpected(text, text.length, what);
  return { start: 0, end: text.length, valueCount: count - (open.long?.valueCount ?? 0), long: open.long };
}

/** The error for a character that JSON cannot have at this offset. */
export function unexpected(text: string, at: number, what: string): CellError {
  const found = at < text.length ? `an unexpected ${text[at]} at character ${at + 1}` : "no end";
  return new CellError("INVALID_ARGUMENT", `${what}: expected JSON, found ${found}`);
}

function endPiece(open: OpenValue, end: number, count: number): void {
  const valueCount = count - open.countAtPiece - (open.long?.valueCount ?? 0);
  (open.pieces ??= []).push({ start: open.pieceStart, end, valueCount, long: open.long });
  open.pieceStart = end + 1;
  open.countAtPiece = count;
  open.long = undefined;
}

/** The offset of the quote that closes the one at `start`, or the end of the text. */
function endOfString(text: string, start: number): number {
  let at = start + 1;
  for (let code; at < text.length && (code = text.charCodeAt(at)) !== QUOTE;) at += code === BACKSLASH ? 2 : 1;
  return at;
}
