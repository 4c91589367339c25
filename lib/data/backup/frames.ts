import { ByteReader, ByteWriter, CellError, MalformedError, MIB, periodicYield } from "../../base/mod.ts";
import type { ChangeReader } from "../capture/mod.ts";
import { type Change, countGarbage, decodeChanges, encodeChanges, FileTable, FolderWriter } from "../changes/mod.ts";

/** Marks the end of a batch, with the folder's checksum. The state contains no write made after `timeMs`. */
export interface Mark {
  readonly timeMs: number;
  readonly checksum: string;
}

/** A run of encoded changes. Replaying all frames up to a mark turns an empty folder into a consistent state. */
export interface Frame {
  readonly changes: Uint8Array;
  readonly mark: Mark | null;
}

/** Returns the frame that ends a batch, with the current time and the table's checksum. */
export function endFrame({ checksum }: FileTable): Frame {
  return { changes: new Uint8Array(), mark: { timeMs: Date.now(), checksum } };
}

/** Yields the frames of a reader's next batch. */
export async function* readFrames(reader: ChangeReader): AsyncGenerator<Frame, void, void> {
  for await (const group of reader.read()) {
    const changes = encodeChanges(group);
    countGarbage(changes);
    yield { changes, mark: null };
  }
  yield endFrame(reader.table);
}

/** Encodes frames as the content of a segment. */
export function encodeFrames(frames: readonly Frame[]): Uint8Array {
  const writer = new ByteWriter();
  for (const { changes, mark } of frames) writer.block(changes).uint53(mark?.timeMs ?? 0).ascii(mark?.checksum ?? "");
  return writer.finish();
}

/** Decodes the content of a segment. Throws MalformedError. */
export function decodeFrames(bytes: Uint8Array): Frame[] {
  const frames: Frame[] = [];
  for (const reader = new ByteReader(bytes); reader.left > 0;) {
    const changes = reader.block(16 * MIB, "changes");
    const mark = { timeMs: reader.uint53("a time"), checksum: reader.ascii(16, "a checksum") };
    if (Number.isNaN(new Date(mark.timeMs).getTime())) throw new MalformedError("a time is out of range");
    frames.push({ changes, mark: mark.checksum === "" ? null : mark });
  }
  return frames;
}

/** A summary of the folder after frames were replayed. */
export interface Replayed {
  readonly time: Date;
  readonly fileCount: number;
  readonly bytes: number;
}

/**
 * Checks frames against their marks, and writes them durably to an empty folder if one is given. `isWritten` can leave
 * changes out of that folder. Throws DATA_LOSS.
 */
export async function replayFrames(
  frames: AsyncIterable<Frame>,
  folder?: string,
  signal?: AbortSignal,
  isWritten: (change: Change) => boolean = () => true,
): Promise<Replayed> {
  using writer = folder === undefined ? undefined : new FolderWriter(folder);
  const table = new FileTable();
  let last: Mark | null = null;
  for await (const { changes, mark } of frames) {
    signal?.throwIfAborted();
    for (const change of decodeChanges(changes)) {
      table.apply(change);
      if (isWritten(change)) await writer?.apply(change);
    }
    countGarbage(changes);
    last = mark;
    if (mark === null) await new Promise(setImmediate);
    else if (mark.checksum === table.checksum) writer?.endBatch();
    else throw new CellError("DATA_LOSS", "the files do not match their checksum");
  }
  if (last === null) throw new CellError("DATA_LOSS", "the files have not arrived in full");
  await writer?.sync();
  let fileCount = 0;
  let bytes = 0;
  const step = periodicYield();
  for (const entry of table.entries.values()) {
    if (entry.kind === "file") [fileCount, bytes] = [fileCount + 1, bytes + entry.size];
    await step();
  }
  return { time: new Date(last.timeMs), fileCount, bytes };
}
