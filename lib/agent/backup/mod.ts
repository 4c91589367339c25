/**
 * A home in one file, and back: what a machine needs to run its services again after its disk has died.
 *
 * **A list of stores** (`contents/store_list.ts`). Each store knows which names in the home are its own, how to copy
 * one moment of them while others write, and whether such a copy is whole. A new part of the home that is to survive
 * the machine gets a store of its own.
 *
 * **Some files stay on their machine.** A service may keep files whose names end in ".here": no backup has them, so
 * after a restore it can tell that its data is an old copy. The store's members need that (`lib/store`).
 *
 * **One file that vouches for itself** (`backup_format.ts`). It has the parts of a package's archive, closed by a hash
 * of everything. Cell reads it again before it gets its name, and before a restore touches the home.
 * `docs/internals/decisions/0024-a-backup-vouches-for-itself.md` has the alternatives.
 *
 * **One rename decides a restore** (`replace_home.ts`). The backup is laid out beside its place, and each store checks
 * its part. Then the home's content moves into `restoring/old`. If anything stops before `restoring/new` is renamed,
 * everything goes back; afterwards, everything goes on. Any process can continue a restore that was interrupted, and
 * the agent does so before it reads anything. The replaced files are kept, because the restore may have been the
 * mistake. On a new machine, going back would leave an empty home: the agent refuses to start there (`unfinished_restore.ts`).
 *
 * **Nothing is left behind** (`temporary_folder.ts`). A small process removes the unfinished files of a backup or
 * restore that was killed. The next backup or restore removes the files that a loss of power left.
 *
 * **Nothing runs during a restore.** An instance that went on would write into data that was replaced, and a release of
 * the same number may have other code in the backup. So a restore holds the agent's name, and refuses while instances
 * run. A backup can be made at any time.
 */
export { restoreBackup } from "./restore_backup.ts";
export { recoverRestore } from "./replace_home.ts";
export { assertRestoreFinished } from "./unfinished_restore.ts";
export { type BackupOptions, receiveBackup, writeBackup, type WrittenBackup } from "./write_backup.ts";
