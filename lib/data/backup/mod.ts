/**
 * The continuous backup of a data folder, and the transfers that replace such a folder.
 * `docs/operating/backups.md` is the manual.
 *
 * A backup is a series of *generations*. Each consists of a snapshot and the batches that followed it. Each owner begins
 * one of its own.
 *
 * | object                                          | content                                                        |
 * | ----------------------------------------------- | -------------------------------------------------------------- |
 * | `generations/NUMBER-EPOCH-TIME-DATA-KEY-RANDOM` | the names of the snapshot's chunks; written after the chunks   |
 * | `chunks/NUMBER/HASH`                            | changes; later snapshots reuse a chunk that has not changed    |
 * | `segments/NUMBER/EPOCH-…/INDEX-TIME`            | batches, each ending with a time and the folder's checksum     |
 * | `segments/NUMBER/EPOCH-…/lacking-INDEX`         | the files that a segment's states lack, if these have changed  |
 * | `segments/NUMBER/EPOCH-…/ended-TIME`            | empty; the owner has stopped with all writes up to that time   |
 * | `segments/NUMBER/EPOCH-…/gap-TIME-TIME`         | empty; the data changed between these times, without a state   |
 * | `segments/NUMBER/EPOCH-…/bridge-EPOCH-….NAME`   | the same four of a later owner, and the `start` they build on  |
 * | `tables/NUMBER/EPOCH-…/point-COUNT-RANDOM`      | a resume point: a state after COUNT segments, and its table    |
 * | `tables/NUMBER/EPOCH-…/HASH`                    | a part of such a table                                         |
 * | `verified/NUMBER-SEQUENCE`                      | the names of the objects that were downloaded and found intact |
 * | `clock/SEQUENCE-RANDOM`                         | the writers' run time, and when each generation was first seen |
 * | `probes/NUMBER-TIME`                            | empty; a deploy has tried the storage                          |
 * | `secrets/SEQUENCE-RANDOM`                       | the application's generated secrets; the newest object counts  |
 * | `adoptions/DATA/HASH`                           | empty; a restore writes it so other data may continue a backup |
 *
 * **Objects are immutable.** So two concurrent owners, and requests that arrive late, need no lock and no conditional
 * write. A snapshot reuses only the chunks of the newest generation. Pruning never deletes those chunks, or any with a
 * later number.
 *
 * A snapshot names the files that it lacks, too. The other notes are objects of their own.
 *
 * **A new object is downloaded once.** A snapshot is replayed against its checksum while it is written, and objects are
 * authenticated with their names. So a generation is intact if the storage lists all its objects and has returned each.
 * Pruning counts back from such a generation only.
 *
 * **No date makes anything expire.** A folder's dates come from the writer's own clock, so no clock can be asked. The
 * writers instead add up how long they have run (`run_clock.ts`), which is never more than the time that has passed. One
 * rule (`expiry.ts`) prunes generations and the cluster's states by it. The same count drives the *weekly proof*
 * (`upkeep.ts`): each object of the newest state is read again at its own moment of the week.
 *
 * **A new owner goes on from a table in the backup** (`resume_points.ts`), like an owner with a follower. It at once
 * appends the difference from the newest table, and then its batches, as a *bridge* (`bridge.ts`). Meanwhile it writes
 * its snapshot: the chunks of the last one, and the difference from that one's table (`snapshot_basis.ts`). Without a
 * table it reads the whole folder.
 *
 * **An idle folder is not read.** While its capture rests, one empty batch stands for all the time that the rest has
 * lasted. Only the check of the place and the proof go on, once a minute.
 *
 * **A new key begins a generation with a full snapshot.** The owner may no longer have the old key, so each generation
 * leaves a mark among the adoptions that its data recognizes without it (`key_change.ts`). Other data is still refused.
 *
 * Turned down: appending to the previous owner's segments, which that owner may still be writing; and a bridge without a
 * snapshot after it, since only a generation tells former owners that the backup has moved on.
 */
export { Backup } from "./backup.ts";
export { BackupKey, KEY_LENGTH_MIN } from "./backup_key.ts";
export { describeState } from "./describe_state.ts";
export { expiredOf, type Thinning } from "./expiry.ts";
export { type Frame, readFrames, type Replayed, replayFrames } from "./frames.ts";
export { Job } from "./job.ts";
export { type LackingFiles, lackingText } from "./lacking_files.ts";
export { oldVersionsWarning } from "./old_versions.ts";
export { DamagedState, readBackup } from "./read_backup.ts";
export { readSourceFolder } from "./read_source_folder.ts";
export { finishReplacement, keptFolderName, replaceFolder } from "./replace_folder.ts";
export { replayOneFile } from "./replay_one_file.ts";
export { FolderStorage } from "./folder_storage.ts";
export { type Author, ignoreDamage, isTextList, Repository, storageAt } from "./repository.ts";
export type { Ages } from "./run_clock.ts";
export { s3Settings } from "./s3_storage.ts";
export { noteReleaseStart, schemaChangesSince } from "./schema_notes.ts";
export { foreignSecrets, hasSecrets, readSecrets, type Secrets } from "./secrets_note.ts";
export { BEHIND_MS_MAX, type Pace, WITH_PAUSES } from "./pace.ts";
export { outwardLinks, truncatedDatabases } from "./source_warnings.ts";
export { MissingBucket, type Storage, type StoredObject } from "./storage.ts";
export { Upkeep, UPKEEP_STEP_MS } from "./upkeep.ts";
export type { Variables } from "./variables.ts";
export type { BackupPlace } from "./backup_place.ts";
