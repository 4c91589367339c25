/** The files of one log at one moment, read from the newest line to the oldest. */
import { readFileSync } from "node:fs";
import { KIB, orElse, tolerating } from "../../base/mod.ts";
import { archivedBytes, type Piece, piecesOf } from "./archive_files.ts";
import { RAW_BYTES_MAX } from "./line_buffer.ts";
import { type Chunk, firstTimeIn } from "./log_blocks.ts";
import { DAMAGE_NOTE, linePrefix } from "./log_line.ts";
import { type LogSegment, readSegment, segmentsOf } from "./log_segment.ts";

/** The size of one read of an uncompressed file. It is longer than a line that is not cut. */
const WINDOW_BYTES = 256 * KIB;
const NEWLINE = 10;

/** An uncompressed file, and the offset at which its lines begin that the archive lacks. */
type Part = LogSegment & { readonly startBytes: number };

/** The files of one log. Both lists have the newest first. */
export interface LogSnapshot {
  readonly instance: string;
  readonly parts: readonly Part[];
  readonly pieces: readonly Piece[];
  /** The time of the last line that was removed from the archive. */
  readonly removedUntilMs?: number;
}

/** Returns a snapshot of a log. */
export function snapshotOf(instance: string): LogSnapshot {
  // The archive is listed last. Lines that move there in between are then in both places, and never in neither.
  const segments = segmentsOf(instance);
  const { removed = [], pieces = [] } = Object.groupBy(
    piecesOf(instance).reverse(),
    ({ isRemoved }) => isRemoved ? "removed" : "pieces",
  );
  const parts = segments.map((segment) => ({
    ...segment,
    startBytes: archivedBytes((position, length) => readSegment(segment, position, length), pieces[0]),
  }));
  return { instance, parts, pieces, ...removed[0] && { removedUntilMs: removed[0].lastMs } };
}

/** Returns a snapshot of a log without its archive. */
export function recentSnapshotOf(instance: string): LogSnapshot {
  return { instance, parts: segmentsOf(instance).map((segment) => ({ ...segment, startBytes: 0 })), pieces: [] };
}

/** Returns the time of a log's first line; undefined if it has none. */
export function beginningOf({ parts, pieces }: LogSnapshot): number | undefined {
  const oldest = parts.findLast(({ sizeBytes }) => sizeBytes > 0);
  if (pieces.length > 0 || oldest === undefined) return pieces.at(-1)?.firstMs;
  const bytes = readSegment(oldest, 0, Math.min(oldest.sizeBytes, WINDOW_BYTES));
  return (bytes && firstTimeIn(bytes)) ?? oldest.modifiedMs;
}

/** Yields the chunks of a log, newest first. It opens only the pieces for which `isWanted` is true at their turn. */
export function* chunksOf(
  { instance, parts, pieces }: LogSnapshot,
  isWanted: (piece: Piece) => boolean,
): Generator<Chunk, void, void> {
  for (const part of parts) {
    let fallbackMs = part.modifiedMs;
    for (const bytes of windowsOf(part)) {
      fallbackMs = firstTimeIn(bytes) ?? fallbackMs;
      yield { instance, bytes, fallbackMs };
    }
  }
  for (const piece of pieces) {
    if (!isWanted(piece)) continue;
    // The agent may have removed the piece since the snapshot.
    const compressed = tolerating(["ENOENT"], () => readFileSync(piece.path));
    if (compressed !== undefined) yield { instance, bytes: decompress(compressed, piece), fallbackMs: piece.firstMs };
  }
}

/** Returns a piece's lines. A damaged piece gives a note instead, so that it does not hide the other pieces. */
function decompress(compressed: Buffer, { path, lastMs }: Piece): Buffer {
  const note = (): Buffer => Buffer.from(`${linePrefix(lastMs, "system")}${DAMAGE_NOTE}${path}\n`);
  return compressed.length === 0 ? note() : orElse(() => Bun.zstdDecompressSync(compressed), undefined) ?? note();
}

/** Yields the whole lines of a file in windows, the last first. Of a line that exceeds a window, it yields the start. */
function* windowsOf(part: Part): Generator<Buffer, void, void> {
  let end = part.sizeBytes;
  for (let position = end; position > part.startBytes;) {
    const start = Math.max(part.startBytes, position - WINDOW_BYTES);
    const bytes = readSegment(part, start, position - start);
    // The file was removed or truncated.
    if (bytes === undefined) return;
    const isFirst = start === part.startBytes;
    if (position === end) {
      const skipped = isFirst ? 0 : bytes.subarray(0, -1).indexOf(NEWLINE) + 1;
      const hasLine = isFirst || skipped > 0;
      yield bytes.subarray(hasLine ? skipped : bytes.length);
      position = start + skipped;
      if (hasLine) end = position;
      continue;
    }
    // The line that ends at `end` is longer than a window, and this window may have its beginning.
    const newline = bytes.lastIndexOf(NEWLINE);
    position = start + newline + 1;
    const hasLine = isFirst || newline !== -1;
    yield (hasLine ? readSegment(part, position, RAW_BYTES_MAX + 1) : undefined) ?? bytes.subarray(0, 0);
    if (hasLine) end = position;
  }
}
