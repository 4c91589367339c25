/**
 * The continuous backup of a data folder, and the transfers that replace one. `docs/operating/data-backups.md` is the manual.
 *
 * A backup is a series of *generations*. Each has one writer, and consists of a snapshot and the batches that followed it.
 *
 * | object                                          | content                                                        |
 * | ----------------------------------------------- | -------------------------------------------------------------- |
 * | `generations/NUMBER-EPOCH-TIME-DATA-KEY-RANDOM` | the names of the snapshot's chunks; written after them         |
 * | `chunks/NUMBER/HASH`                            | changes; later snapshots name it again while it stays the same |
 * | `segments/NUMBER/EPOCH-…/INDEX-TIME`            | batches, each closed by a time and the folder's checksum       |
 * | `adoptions/DATA/HASH`                           | nothing; a restore lets other data continue this backup        |
 *
 * **A name never gets another content**, so two owners at once, and requests that arrive late, need no lock and no conditional write.
 * A snapshot reuses only the chunks of the newest generation, and pruning never touches those or any with a later number.
 *
 * Turned down: a new owner that continues the last generation. It would have to trust a tail that the owner before may still be writing.
 */
export { Backup } from "./backup.ts";
export { type Frame, readFrames, type Replayed, replayFrames } from "./frames.ts";
export { readBackup } from "./read_backup.ts";
export { readSourceFolder } from "./read_source_folder.ts";
export { finishReplacement, replaceFolder } from "./replace_folder.ts";
export { Repository } from "./repository.ts";
export { s3Settings, type Variables } from "./s3_storage.ts";
export { noteReleaseStart, schemaChangesSince } from "./schema_notes.ts";
