import { mkdir } from "node:fs/promises";
import { GIB, holdsWithin, MS, SECOND } from "../../base/mod.ts";
import { type ByteRange, joinPath, tryLockShared } from "../../host/sys/file_events/mod.ts";
import { NOT_UTF8, openCapture, readUnwatched, unreadable } from "../capture/mod.ts";
import { countGarbage, encodeChanges, FileTable, openToRead, removeTree } from "../changes/mod.ts";
import { findDatabases } from "./find_databases.ts";
import { endFrame, type Frame, readFrames, replayFrames } from "./frames.ts";

/** The byte range of SQLite's SHARED lock. */
const READ_LOCK: ByteRange = [GIB + 2, 510];
const LOCK_MS_MAX = 10 * SECOND;
const WAL_VERSION = 2;

/**
 * Yields the contents of a user's folder as frames of encoded changes, without modifying the folder. Throws
 * FAILED_PRECONDITION rather than skip a file, also one whose name `format` cannot express, unless the reason
 * is `toleratedReason`.
 */
export async function* readSourceFolder(
  folder: string,
  format?: number,
  toleratedReason?: string,
): AsyncGenerator<Frame, void, void> {
  if (process.platform !== "linux") return yield* unwatchedFrames(folder, new FileTable(format));
  using locks = new DisposableStack();
  for (const { path, header } of findDatabases(folder)) {
    if (header[18] === WAL_VERSION) continue;
    // Take a shared lock to block writers. The database has no WAL from which to read new commits, so every commit
    // would restart the read.
    const { fd } = locks.use(openToRead(joinPath(folder, path)));
    if (!await holdsWithin(LOCK_MS_MAX, () => tryLockShared(fd, READ_LOCK), { intervalMs: 1 * MS })) {
      throw unreadable(joinPath(folder, path), "a program keeps the database locked");
    }
  }
  using capture = openCapture(folder, { exclude: () => [], onChange: () => {} });
  // Tell the capture that no program is running, so that it also reads files that are open, and creates no
  // files beside databases. A program may run all the same, and a push, unlike a move, can be repeated without it.
  await capture.onProgramEnd({ mayMixStates: false });
  using reader = capture.reader(new FileTable(format));
  for await (const frame of readFrames(reader)) {
    const [left] = frame.mark === null ? [] : capture.unprotected.filter(({ reason }) => reason !== toleratedReason);
    if (left !== undefined) throw unreadable(joinPath(folder, left.path), left.reason);
    yield frame;
  }
}

/**
 * Yields the last state of `frames` in an earlier format, without the names that this format cannot express. The state
 * passes through `draft`, a temporary folder.
 */
export async function* convertFrames(
  frames: AsyncIterable<Frame>,
  format: number,
  draft: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<Frame, void, void> {
  await mkdir(draft, { recursive: true, mode: 0o700 });
  try {
    const { time } = await replayFrames(frames, draft, signal);
    for await (const { changes, mark } of readSourceFolder(draft, format, NOT_UTF8)) {
      yield { changes, mark: mark && { ...mark, timeMs: time.getTime() } };
    }
  } finally {
    await removeTree(draft);
  }
}

async function* unwatchedFrames(folder: string, table: FileTable): AsyncGenerator<Frame, void, void> {
  for await (const change of readUnwatched(folder, table.format)) {
    table.apply(change);
    const changes = encodeChanges([change]);
    countGarbage(changes);
    yield { changes, mark: null };
  }
  yield endFrame(table);
}
