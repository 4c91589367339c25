/**
 * The continuous backup of a data folder, and the transfers that replace such a folder.
 * `docs/operating/data-backups.md` is the manual.
 *
 * A backup is a series of *generations*. Each has one writer, and consists of a snapshot and the batches that followed
 * it.
 *
 * | object                                          | content                                                        |
 * | ----------------------------------------------- | -------------------------------------------------------------- |
 * | `generations/NUMBER-EPOCH-TIME-DATA-KEY-RANDOM` | the names of the snapshot's chunks; written after the chunks   |
 * | `chunks/NUMBER/HASH`                            | changes; later snapshots reuse a chunk that has not changed    |
 * | `segments/NUMBER/EPOCH-…/INDEX-TIME`            | batches, each ending with a time and the folder's checksum     |
 * | `adoptions/DATA/HASH`                           | empty; a restore writes it so other data may continue a backup |
 *
 * **Objects are immutable.** So two concurrent owners, and requests that arrive late, need no lock and no conditional
 * write. A snapshot reuses only the chunks of the newest generation. Pruning never deletes those chunks, or any with a
 * later number.
 *
 * Turned down: letting a new owner continue the last generation. It would have to trust segments that the previous
 * owner may still be writing.
 */
export { Backup } from "./backup.ts";
export { BackupKey, KEY_LENGTH_MIN } from "./backup_key.ts";
export { type Frame, readFrames, type Replayed, replayFrames } from "./frames.ts";
export { readBackup } from "./read_backup.ts";
export { readSourceFolder } from "./read_source_folder.ts";
export { finishReplacement, replaceFolder } from "./replace_folder.ts";
export { Repository } from "./repository.ts";
export { s3Settings, type Variables } from "./s3_storage.ts";
export { noteReleaseStart, schemaChangesSince } from "./schema_notes.ts";
export { outwardLinks, truncatedDatabases } from "./source_warnings.ts";
