/**
 * Reads a user's folder once, on a system without inotify and /proc. Each file is cloned until it has not changed meanwhile, which
 * takes no time on APFS. A database is cloned with its log, so the clone is a state that a crash could have left.
 */
import {
  type BigIntStats,
  chmodSync,
  closeSync,
  constants,
  copyFileSync,
  fstatSync,
  mkdtempSync,
  openSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CellError, holdsWithin, MS, SECOND, tolerating } from "../../base/mod.ts";
import { joinPath } from "../../host/sys/file_events/mod.ts";
import { removedAtEnd } from "../../host/sys/mod.ts";
import {
  afterLease,
  attributesOf,
  blockBytesOf,
  type Change,
  identityOf,
  isCellFile,
  linkTarget,
  namesIn,
  PLAIN_BLOCK_BYTES,
  statusOf,
  WRITE_BYTES_MAX,
} from "../changes/mod.ts";
import { databaseOf, PathFilter } from "../watch/mod.ts";
import { readAt } from "./confined_folder.ts";
import { HEADER } from "./database_file.ts";
import { openLog, writePages } from "./fold_logs.ts";
import { runSteps } from "./steps.ts";

const CLONE_MS_MAX = 10 * SECOND;

/** Yields the changes that fill an empty folder with the same entries as a capture would. Throws rather than skip a file. */
export async function* readUnwatched(folder: string): AsyncGenerator<Change, void, void> {
  const filter = new PathFilter([]);
  const firstNames = new Map<string, string>();
  async function* readBelow(parent: string): AsyncGenerator<Change, void, void> {
    filter.readTag(parent, joinPath(folder, parent));
    for (const name of namesIn(joinPath(folder, parent))) {
      const path = joinPath(parent, name);
      const absolute = joinPath(folder, path);
      const found = statusOf(absolute);
      if (found === undefined || filter.ignores(path, found.isDirectory())) continue;
      if (!path.isWellFormed()) throw unreadable(absolute, "its name is not UTF-8");
      if (found.isDirectory()) {
        yield { kind: "folder", path };
        yield* readBelow(path);
      } else if (found.isSymbolicLink() && !isCellFile(absolute, true)) {
        yield { kind: "link", path, target: linkTarget(absolute) };
      } else if (found.isFile() && !await isDatabaseAt(databaseOf(absolute))) {
        const from = firstNames.get(identityOf(found));
        if (from === undefined) yield* readFile(absolute, path, found);
        else yield { kind: "hardlink", path, from };
        if (found.nlink > 1) firstNames.set(identityOf(found), from ?? path);
      } else continue;
      yield { kind: "attributes", path, attributes: attributesOf(found) };
    }
  }
  yield* readBelow("");
}

/** The error for a file that a push would have to leave out. */
export function unreadable(path: string, reason: string): CellError {
  return new CellError("FAILED_PRECONDITION", `reading ${path.toWellFormed()}: ${reason}. Nothing was changed`);
}

async function* readFile(source: string, path: string, found: BigIntStats): AsyncGenerator<Change, void, void> {
  using descriptors = new DisposableStack();
  const [main, journal, wal] = await openClones(
    await isDatabaseAt(source) ? [source, `${source}-journal`, `${source}-wal`] : [source],
    descriptors,
  );
  if (main === undefined) throw unreadable(source, "it was deleted meanwhile");
  const log = openLog(main, journal, wal);
  if (log !== undefined) await runSteps(writePages(log, main));
  const { size } = fstatSync(main);
  const blockBytes = blockBytesOf(readAt(main, 0, HEADER.length));
  yield {
    kind: "file",
    path,
    size,
    blockBytes,
    mode: Number(found.mode) & 0o777,
    modifiedMs: Math.max(0, Number(found.mtimeMs)),
  };
  for (let offset = 0; offset < size; offset += WRITE_BYTES_MAX) {
    yield { kind: "write", path, offset, bytes: readAt(main, offset, WRITE_BYTES_MAX) };
  }
}

/** Opens nameless copies of files as they were at one moment. A path that is no regular file has no descriptor. */
async function openClones(paths: readonly string[], descriptors: DisposableStack): Promise<(number | undefined)[]> {
  const draft = mkdtempSync(join(tmpdir(), "cell-push-"));
  const clones = paths.map((_, index) => join(draft, String(index)));
  const clonesUnchanged = (): boolean => {
    const before = paths.map(versionOf).join();
    for (const [index, clone] of clones.entries()) {
      rmSync(clone, { force: true });
      if (!statusOf(paths[index]!)?.isFile()) continue;
      tolerating(["ENOENT"], () => {
        copyFileSync(paths[index]!, clone, constants.COPYFILE_FICLONE);
        chmodSync(clone, 0o600);
      });
    }
    return paths.map(versionOf).join() === before;
  };
  using _ = removedAtEnd(draft);
  if (!await holdsWithin(CLONE_MS_MAX, () => afterLease(clonesUnchanged), { intervalMs: 1 * MS })) {
    throw unreadable(paths[0]!, "a program keeps changing it. Stop that program first");
  }
  return clones.map((clone) => tolerating(["ENOENT"], () => descriptors.adopt(openSync(clone, "r+"), closeSync)));
}

/** Returns a text that changes with a file. SQLite's headers show a commit or a restarted log even where times are coarse. */
function versionOf(path: string): string {
  const found = statusOf(path);
  return `${found?.ino} ${found?.size} ${found?.mtimeNs} ${headerOf(path).toHex()}`;
}

async function isDatabaseAt(path: string | undefined): Promise<boolean> {
  return path !== undefined && blockBytesOf(await afterLease(() => headerOf(path))) !== PLAIN_BLOCK_BYTES;
}

/** Returns the first bytes of a regular file, and none for any other path. Throws EAGAIN during a lease. */
function headerOf(path: string): Buffer {
  // The file may become a pipe before it is opened.
  const flags = constants.O_RDONLY | constants.O_NONBLOCK;
  const fd = statusOf(path)?.isFile() ? tolerating(["ENOENT"], () => openSync(path, flags)) : undefined;
  try {
    return fd !== undefined && fstatSync(fd).isFile() ? readAt(fd, 0, HEADER.length) : Buffer.alloc(0);
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
