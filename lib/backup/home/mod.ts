/**
 * Saves a node's home folder in one file and restores it, so that a machine can run its services again after a disk
 * failure.
 *
 * **A backup is a list of stores** (`contents/store_list.ts`). Each store knows which names in the home it owns, how to
 * take a consistent snapshot while other processes write, and how to validate a snapshot. A new part of the home that
 * must be backed up gets its own store.
 *
 * **Each service is saved as of one moment**, or the backup fails (`moment/`).
 *
 * **Secrets need a key**: the node's own with `--keys`, or else the backup's (`contents/sealed_settings.ts`).
 *
 * **Some files stay on their machine.** Backups omit a service's files whose names end in ".here", so after a restore
 * the service can detect that its data is an old copy. The members of the Raft store rely on that (`lib/store`).
 *
 * **The file has a checksum** (`backup_format.ts`). It consists of length-prefixed parts like a package archive,
 * followed by a hash of everything. Cell verifies the file before it renames it into place, and before a restore
 * touches the home. Turned down: tar, which has no checksum of contents, and whose links, devices and dialects would
 * each have to be refused.
 *
 * **One rename commits a restore** (`replace_home.ts`). The backup is unpacked into a staging folder, and each store
 * validates its part. Then the home's content moves into `restoring/old`. A restore that is interrupted before
 * `restoring/new` is renamed is rolled back; a later one is completed. Any process can do this recovery, and the agent
 * does it before it reads anything. The replaced files are kept, in case the restore was a mistake. On a new machine a
 * rollback leaves an empty home, so the agent refuses to start there (`unfinished_restore.ts`).
 *
 * **Temporary files are always removed** (`temporary_folder.ts`). A small process cleans up after a backup or restore
 * that was killed. After a power loss, the next backup or restore cleans up.
 *
 * **Nothing runs during a restore.** A running instance would write into replaced data, and a release with the same
 * number may have different code in the backup. So a restore takes the agent's name lock, and refuses while instances
 * run. A backup can be made at any time.
 */
export { ArchiveWriter } from "./archive_writer.ts";
export { failedAttempt } from "./backup_error.ts";
export { packageEntries, packagesIn, stateEntries, stateIn } from "./contents/deployed_services.ts";
export { EVENTS } from "./contents/events.ts";
export { KEYS } from "./contents/keys.ts";
export { blobEntry, blobsOf } from "./contents/local_images.ts";
export { NODE } from "./contents/node_settings.ts";
export { REGISTRY } from "./contents/registry_trust.ts";
export { SEALED } from "./contents/sealed_settings.ts";
export type { BackupEntry } from "./contents/store_interface.ts";
export { RESTORED_SNAPSHOT, STORE_SNAPSHOT } from "./contents/store_snapshot.ts";
export { checkBackup, unpackBackup } from "./read_backup.ts";
export { restoreBackup, restoreStaged } from "./restore_backup.ts";
export { recoverRestore } from "./replace_home.ts";
export { TemporaryFolder } from "./temporary_folder.ts";
export { assertRestoreFinished } from "./unfinished_restore.ts";
export { type BackupOptions, receiveBackup, writeBackup, type WrittenBackup } from "./write_backup.ts";
