/**
 * Copies of a service's data folder on other nodes, and its backup. `docs/services/data.md` is the manual.
 *
 *     changes/      changes of files as values: their encoding, their checksums, and how they are applied to a folder
 *     watch/        tells a worker synchronously whether its program has written
 *     capture/      finds the changes that a running program makes to its databases and files
 *     gate/         holds a worker's output back until the copies have its writes
 *     replication/  who owns the data, and when a write counts; it has no I/O of its own
 *     copy/         a node's copy on its disk, with its journal
 *     backup/       the backup in S3 or in a folder, and the replacement of a folder by a push or a restore
 *
 * **Copies follow the state, not a log.** Each copy has its own reader of the owner's folder. A read gives the blocks in which that
 * copy differs from the folder as it is now. So one mechanism serves a write, a new copy, a copy that was away, and the backup,
 * and the owner stores nothing for a slow copy.
 */
export {};
