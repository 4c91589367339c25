import { closeSync, constants, fstatSync, openSync } from "node:fs";
import { tolerating } from "../../base/mod.ts";
import { tryLeaseShared } from "../../host/sys/file_events/mod.ts";
import type { FileAccess } from "./file_access.ts";
import { JournalReader } from "./journal_reader.ts";

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;

/**
 * Tries to take a kernel file lease on a database's rollback journal, which succeeds only between two transactions.
 * SQLite opens the journal before a transaction's first write, and then blocks until the returned descriptor is closed.
 * A lock would make it fail with SQLITE_BUSY instead.
 *
 * A missing journal is created empty, which SQLite treats as absent. The program's next commit removes it. Cell must
 * not, because the program may be opening it at that moment.
 */
export function tryLeaseJournal(file: FileAccess): number | undefined {
  const { uid, mode } = fstatSync(file.fd());
  if (uid !== process.getuid!()) return undefined;
  const open = (location: string | Buffer): number =>
    openSync(location, O_RDONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK, mode & 0o666);
  const fd = tolerating(
    ["EACCES", "EAGAIN", "EISDIR", "ENXIO", "ENOSPC", "EDQUOT", "EROFS"],
    () => file.context.folder.at(`${file.path}-journal`, open),
  );
  if (fd === undefined) return undefined;
  // A journal that is closed with its records is about to be removed.
  if (tryLeaseShared(fd) && fstatSync(fd).nlink > 0 && JournalReader.open(() => fd) === undefined) return fd;
  closeSync(fd);
  return undefined;
}
