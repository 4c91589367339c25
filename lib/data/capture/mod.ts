/**
 * Finds the changes that a running program makes to its databases and files.
 *
 * Each file has an *image*: the hashes of its blocks in its latest complete state. A reader compares the image with its
 * copy's table, reads the blocks that differ, and verifies each against the image. So reading needs no lock, a block
 * that the program has overwritten meanwhile is detected, and a slow reader blocks nothing.
 *
 * - A plain file is hashed when it has been closed. While it is open, its image follows its growth (`growing_file.ts`).
 * - An open file that changes in place is *overwritten*. It is hashed whole after each write (`marked_image.ts`), and a
 *   batch ends only when such files have stood still (`folder_reader.ts`). `block_patches.ts` sends only the changed
 *   pages, or bytes.
 * - A file that is mapped for writing (`mapped_files.ts`) is *unprotected*. So each change is either in the next batch, or
 *   that batch names its file as lacking.
 * - If the program is intercepted, write logs name the blocks to hash again, and the program is made to pause. The
 *   blocks keep their size, so that changes no checksum.
 * - A program without `[cell.data]` waits for no batch. If it changes several files, or overwrites or maps one, its
 *   processes are stopped for the batch's last round (`program_pause.ts`).
 * - A database's image follows the commits in its write-ahead log. They are read from the log's frames and not from
 *   `-shm`, so that an inotify event precedes every visible commit. During a transaction with a rollback journal, the
 *   journal has the old pages.
 * - A write to a database that its log does not account for is a *gap*. The file is then rehashed, once for all
 *   readers.
 * - Without WAL, each commit is a gap. A thread reads each rollback journal before SQLite discards it, so that only the
 *   pages that it names are rehashed (`journal_watch.ts`). A journal that is missed costs a whole rehash, never a commit.
 *
 * `path_copier.ts` copies contents. `tree_copier.ts` adds renames, hard links, times and modes.
 * `page_patches.ts` sends only the bytes that a small commit has changed in a database's pages.
 * `blank_blocks.ts` leaves out the zeros by which a file has grown.
 * `vanished_links.ts` finds the changes whose events name a hard link that is gone.
 * `silent_changes.ts` finds those that have no event, in a folder without `[cell.data]`.
 * `outside_mappings.ts` finds the files that other processes may have mapped, for the batch after the program's end.
 * `tracked_files.ts` keeps the state of a large folder's ordinary files on disk.
 * `initial_state.ts` tells a new owner which files it need not look at.
 * `resting_folders.ts` watches the folders of idle services, whose owners and backups then have no timers.
 * `quiet_files.ts` tells a restarted agent which files it need not read.
 *
 * Reads are synchronous, because all readers share the images, descriptors and scratch buffers, and none may change them
 * within another's step. Each read is short and no open waits (`confined_folder.ts`), but a hung disk stalls the agent,
 * which is then replaced (`lib/agent/hung_disks`).
 *
 * Turned down: intercepting every service. A filter cannot tell SQLite's files or sockets from other descriptors, so each
 * write to them would take 27 µs instead of 1, and a typed service would need a second process as its listener.
 *
 * Also turned down: switching databases to WAL unasked, which breaks a program that copies or replaces the file of an open
 * database; and a shared lock while reading, which makes commits fail with SQLITE_BUSY.
 *
 * Nor is there a read transaction that stays open, as in Litestream. It makes `wal_checkpoint(TRUNCATE)` and changes of
 * the journal mode fail, and leaves commits in the log when the program closes a database in order to rename it.
 * `gap_control.ts` has the countermeasures for costly gaps.
 */
export type { Capture, CaptureOptions, ChangeReader, Rest, UnprotectedFile } from "./capture_interface.ts";
export { ConfinedFolder } from "./confined_folder.ts";
export { HEADER } from "./database_file.ts";
export { foldLogs } from "./fold_logs.ts";
export { openCapture } from "./open_capture.ts";
export { PreparedCapture } from "./prepared_capture.ts";
export { QUIET_FILE } from "./quiet_files.ts";
export { readUnwatched, unreadable } from "./read_unwatched.ts";
export { REST_REVIEW_MS } from "./resting_folders.ts";
