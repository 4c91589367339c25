import { GIB, holdsWithin, MS, SECOND } from "../../base/mod.ts";
import { type ByteRange, joinPath, tryLockShared } from "../../host/sys/file_events/mod.ts";
import { openCapture, readUnwatched, unreadable } from "../capture/mod.ts";
import { countGarbage, encodeChanges, FileTable, openToRead } from "../changes/mod.ts";
import { findDatabases } from "./find_databases.ts";
import { endFrame, type Frame, readFrames } from "./frames.ts";

/** The byte range of SQLite's SHARED lock. */
const READ_LOCK: ByteRange = [GIB + 2, 510];
const LOCK_MS_MAX = 10 * SECOND;
const WAL_VERSION = 2;

/**
 * Yields the contents of a user's folder as frames of encoded changes, without modifying the folder. Throws
 * FAILED_PRECONDITION rather than skip a file.
 */
export async function* readSourceFolder(folder: string): AsyncGenerator<Frame, void, void> {
  if (process.platform !== "linux") return yield* unwatchedFrames(folder);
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
  using reader = capture.reader(new FileTable());
  for await (const frame of readFrames(reader)) {
    const [left] = frame.mark === null ? [] : capture.unprotected;
    if (left !== undefined) throw unreadable(joinPath(folder, left.path), left.reason);
    yield frame;
  }
}

async function* unwatchedFrames(folder: string): AsyncGenerator<Frame, void, void> {
  const table = new FileTable();
  for await (const change of readUnwatched(folder)) {
    table.apply(change);
    const changes = encodeChanges([change]);
    countGarbage(changes);
    yield { changes, mark: null };
  }
  yield endFrame(table);
}
