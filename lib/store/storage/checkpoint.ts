import { KIB } from "../../base/mod.ts";
import { CHUNK_BYTES_MAX, type SnapshotChunk, type SnapshotPiece } from "../../raft/mod.ts";
import type { Disk } from "./disk.ts";
import { damaged } from "./disk_errors.ts";
import { beginFrame, ChecksummedFrameReader, finishFrame, FRAME_HEADER_BYTES } from "./checksummed_frame.ts";

/** Describes a file with a saved state of the state machine. */
export interface Checkpoint {
  /** The checkpoint's id. Checkpoints with the same id have the same bytes on every member. */
  readonly id: string;
  /** The last entry that the state machine had applied. */
  readonly index: number;
  /** The length of the file. */
  readonly bytes: number;
}

const SUFFIX = ".checkpoint";
/** The initial buffer size, which is enough for many stores. */
const USUAL_BYTES = 16 * KIB;

/** Returns the file name for a checkpoint id. The id is escaped, since it may come from another member. */
export function checkpointFile(id: string): string {
  return `${encodeURIComponent(id)}${SUFFIX}`;
}

export function isCheckpointFile(name: string): boolean {
  return name.endsWith(SUFFIX);
}

/**
 * Packs a serialized state machine into checksummed frames. Each frame also serves as one snapshot piece for another
 * member.
 */
export async function* checkpointFrames(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let offset = 0;
  let frame = beginFrame(USUAL_BYTES);
  for await (const chunk of chunks) {
    for (let rest = chunk; rest.length > 0;) {
      const part = rest.subarray(0, CHUNK_BYTES_MAX - frame.length);
      frame.raw(part);
      rest = rest.subarray(part.length);
      if (frame.length < CHUNK_BYTES_MAX) continue;
      yield finishFrame(frame, offset);
      offset += CHUNK_BYTES_MAX;
      frame = beginFrame(CHUNK_BYTES_MAX - FRAME_HEADER_BYTES);
    }
  }
  if (offset === 0 || frame.length > FRAME_HEADER_BYTES) yield finishFrame(frame, offset);
}

/** The frame at `offset`. Throws DATA_LOSS if it is damaged. */
export async function readPiece(disk: Disk, checkpoint: Checkpoint, offset: number): Promise<SnapshotPiece> {
  const { id, index } = checkpoint;
  const name = checkpointFile(id);
  const bytes = await disk.read(name, offset, Math.min(CHUNK_BYTES_MAX, checkpoint.bytes - offset));
  const payload = new ChecksummedFrameReader(bytes, offset).payloadAt(0);
  if (payload === undefined) {
    throw damaged(`${disk.path}/${name}`, `the state machine as of entry ${index} is damaged at byte ${offset}`);
  }
  const data = bytes.subarray(0, FRAME_HEADER_BYTES + payload.length);
  return { id, index, offset, data, isLast: offset + data.length === checkpoint.bytes };
}

/** Yields the payload of a checkpoint file, reading one piece ahead. Throws DATA_LOSS at a damaged frame. */
export async function* readCheckpoint(disk: Disk, checkpoint: Checkpoint): AsyncGenerator<Uint8Array> {
  let next: Promise<SnapshotPiece> | undefined = readPiece(disk, checkpoint, 0);
  while (next !== undefined) {
    const { data, offset, isLast }: SnapshotPiece = await next;
    next = isLast ? undefined : readPiece(disk, checkpoint, offset + data.length);
    // Avoid an unhandled rejection. The error is thrown when this piece is awaited, unless the caller stops first.
    next?.catch(() => {});
    yield data.subarray(FRAME_HEADER_BYTES);
  }
}

/** Stores a piece that another member has sent. */
export async function writePiece(disk: Disk, { snapshot: { id }, offset, data }: SnapshotChunk): Promise<void> {
  const file = await disk.open(checkpointFile(id));
  try {
    await file.write(data, offset);
    await file.sync();
    if (offset === 0) await disk.syncFolder();
  } finally {
    await file.close();
  }
}
