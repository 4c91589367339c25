/**
 * Replicates a service's data folder to other nodes, and backs it up. `docs/services/data.md` is the manual.
 *
 *     paged/        maps and sets that keep most of their entries on disk
 *     changes/      changes of files as values: their encoding, their checksums, and how they are applied to a folder
 *     watch/        tells a worker synchronously whether its program has written
 *     intercept/    records the ranges that a database server writes, and delays its syncs
 *     deferral/     puts off the syncs of a busy service's commits while two followers have them
 *     capture/      finds the changes that a running program makes to its databases and files
 *     gate/         holds a worker's output back until the copies have its writes
 *     replication/  decides which node owns the data, and when a write is confirmed; it has no I/O of its own
 *     copy/         a node's copy on its disk, with its journal
 *     backup/       the backup in S3 or in a folder, and the replacement of a folder by a push or a restore
 *
 * **Replication sends differences, not a log.** Each copy has its own reader of the owner's folder. A read returns the
 * blocks in which that copy differs from the current folder. So one mechanism serves a write, a new copy, a copy that
 * was offline, and the backup, and the owner buffers nothing for a slow copy.
 */
export {};
