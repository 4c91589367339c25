/**
 * Changes of files as values. A *batch* is a sequence of changes that takes a folder from one consistent state to the
 * next. The states within a batch are not consistent. Replaying the batches from any earlier batch onwards gives the
 * same folder, unless they have renames or hard links; `copy/replay_window.ts` has the rule for those.
 *
 * Only files are renamed. A renamed folder is a new folder, a rename of each file, and a removal.
 *
 * A path may have bytes that are not UTF-8, so it must pass through `systemPath` on its way to `node:fs`,
 * and never through `node:path`.
 *
 * Changes do not tell holes from zeros. Every page of zeros becomes a hole when it is applied (`sparse_files.ts`).
 *
 * A database appears as one file with its committed pages, without `-wal`, `-shm` and `-journal`.
 */
export { afterLease } from "./after_lease.ts";
export { bucketOf, differingBuckets } from "./bucket_digests.ts";
export {
  type Change,
  CHANGE_FORMAT,
  decodeChanges,
  encodeChanges,
  isInnerPath,
  isWithin,
  parentOf,
  WRITE_BYTES_MAX,
} from "./change.ts";
export {
  attributesOf,
  eachNameIn,
  identityOf,
  linkTarget,
  moveEntry,
  namesIn,
  openToRead,
  removeTree,
  removeTreeSync,
  setAttributes,
  statusOf,
} from "./disk_entries.ts";
export * from "./file_table.ts";
export { duplicateTree } from "./duplicate_tree.ts";
export { FolderWriter } from "./folder_writer.ts";
export { touchesForeignFolder } from "./foreign_folders.ts";
export { findDamage, isCellFile, scanFolder } from "./scan_folder.ts";
export { countGarbage } from "./garbage.ts";
export { copyWithHoles, hashZeros, isZeros, runsOf, SECTOR_BYTES, zeros } from "./sparse_files.ts";
export { hasMountsBelow, syncPaths } from "./sync_paths.ts";
export { decodeTable, encodeTable, estimateEncodedBytes } from "./table_encoding.ts";
export { type FileEntry, hashesOf, pagedHashes, type TableEntry } from "./table_entry.ts";
export { decodeDifference, encodeDifference } from "./table_difference.ts";
