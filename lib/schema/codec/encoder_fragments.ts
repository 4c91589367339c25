import type { CodecSourceBuilder } from "./codec_source_builder.ts";

/**
 * A fragment of encoder code that writes into `b` at `p` and advances `p`. With `bytesMax`, the caller must reserve
 * that many bytes. Without it, the fragment reserves space itself and refreshes `b`. `fixed` is a run of constant
 * bytes.
 */
export type Piece =
  | { code: string; bytesMax: number; fixed?: undefined }
  | { code: string; bytesMax: undefined; fixed?: undefined }
  | { fixed: readonly number[] };

/** The piece that writes nil. */
export const NIL: Piece = { fixed: [0xc0] };

/** The maximum number of constant bytes that generated code stores one by one. Copying is faster for longer runs. */
const STORED_BYTES_MAX = 64;

/** Returns code that reserves `bytesMax` bytes. */
function room(bytesMax: number): string {
  return `if (p + ${bytesMax} > b.length) b = grow(w, p, ${bytesMax});\n`;
}

/**
 * Returns the code of consecutive pieces. Constant bytes are merged, and space is reserved once for each run of bounded
 * pieces.
 */
export function sequence(program: CodecSourceBuilder, pieces: readonly Piece[]): string {
  let code = "";
  let straight: Piece[] = [];
  const flush = (): void => {
    const joined = join(program, straight);
    if (joined.bytesMax > 0) code += room(joined.bytesMax);
    code += joined.code;
    straight = [];
  };
  for (const piece of pieces) {
    if (piece.fixed === undefined && piece.bytesMax === undefined) {
      flush();
      code += piece.code;
    } else straight.push(piece);
  }
  flush();
  return code;
}

/** Combines pieces into one, which has a `bytesMax` if all of them are bounded. */
export function combine(program: CodecSourceBuilder, pieces: readonly Piece[]): Piece {
  const isStraight = pieces.every((piece) => piece.fixed !== undefined || piece.bytesMax !== undefined);
  return isStraight ? join(program, pieces) : { code: sequence(program, pieces), bytesMax: undefined };
}

/** Returns a piece that runs `yes` or `no` depending on a condition. It has a `bytesMax` if both are bounded. */
export function choice(program: CodecSourceBuilder, condition: string, yes: Piece, no: Piece): Piece {
  const first = combine(program, [yes]);
  const second = combine(program, [no]);
  if (first.fixed === undefined && second.fixed === undefined) {
    if (first.bytesMax !== undefined && second.bytesMax !== undefined) {
      const bytesMax = Math.max(first.bytesMax, second.bytesMax);
      return { code: `if (${condition}) {\n${first.code}} else {\n${second.code}}\n`, bytesMax };
    }
  }
  const code = `if (${condition}) {\n${sequence(program, [yes])}} else {\n${sequence(program, [no])}}\n`;
  return { code, bytesMax: undefined };
}

function join(program: CodecSourceBuilder, pieces: readonly Piece[]): { code: string; bytesMax: number } {
  let code = "";
  let bytesMax = 0;
  let fixed: number[] = [];
  const flush = (): void => {
    code += store(program, fixed);
    bytesMax += fixed.length;
    fixed = [];
  };
  for (const piece of pieces) {
    if (piece.fixed !== undefined) {
      fixed.push(...piece.fixed);
      continue;
    }
    flush();
    code += piece.code;
    bytesMax += piece.bytesMax ?? 0;
  }
  flush();
  return { code, bytesMax };
}

function store(program: CodecSourceBuilder, bytes: readonly number[]): string {
  if (bytes.length === 0) return "";
  if (bytes.length === 1) return `b[p++] = ${bytes[0]};\n`;
  if (bytes.length > STORED_BYTES_MAX) {
    const constant = program.constant(`bytes ${bytes.join()}`, () => Uint8Array.from(bytes));
    return `b.set(${constant}, p);\np += ${bytes.length};\n`;
  }
  const stores = bytes.map((byte, index) => `b[p${index === 0 ? "" : ` + ${index}`}] = ${byte};`);
  return `${stores.join(" ")}\np += ${bytes.length};\n`;
}
