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
 * | `segments/NUMBER/EPOCH-…/lacking-INDEX`         | the files that a segment's states lack, if these have changed  |
 * | `segments/NUMBER/EPOCH-…/ended-TIME`            | empty; the owner has stopped with all writes up to that time   |
 * | `verified/NUMBER-SEQUENCE`                      | the names of the objects that were downloaded and found intact |
 * | `probes/NUMBER-TIME`                            | empty; a deploy has tried the storage                          |
 * | `secrets/SEQUENCE-RANDOM`                       | the application's generated secrets; the newest object counts  |
 * | `adoptions/DATA/HASH`                           | empty; a restore writes it so other data may continue a backup |
 *
 * **Objects are immutable.** So two concurrent owners, and requests that arrive late, need no lock and no conditional
 * write. A snapshot reuses only the chunks of the newest generation. Pruning never deletes those chunks, or any with a
 * later number.
 *
 * A snapshot names the files that it lacks, too. The other notes are objects of their own, which cfcee229 ignores.
 *
 * **An object is downloaded once.** A snapshot is replayed against its checksum while it is written, and objects are
 * authenticated with their names. So a generation is intact if the storage lists all its objects and has returned each.
 * Pruning counts back from such a generation only.
 *
 * Turned down: letting a new owner continue the last generation. It would have to trust segments that the previous
 * owner may still be writing.
 */
export { Backup } from "./backup.ts";
export { BackupKey, KEY_LENGTH_MIN } from "./backup_key.ts";
export { describeState } from "./describe_state.ts";
export { type Frame, readFrames, type Replayed, replayFrames } from "./frames.ts";
export { type LackingFiles, lackingFilesOf, lackingText } from "./lacking_files.ts";
export { readBackup } from "./read_backup.ts";
export { convertFrames, readSourceFolder } from "./read_source_folder.ts";
export { finishReplacement, replaceFolder } from "./replace_folder.ts";
export { type Author, Repository } from "./repository.ts";
export { s3Settings } from "./s3_storage.ts";
export { noteReleaseStart, schemaChangesSince } from "./schema_notes.ts";
export { foreignSecrets, hasSecrets, readSecrets, type Secrets } from "./secrets_note.ts";
export { outwardLinks, truncatedDatabases } from "./source_warnings.ts";
export type { Variables } from "./variables.ts";
