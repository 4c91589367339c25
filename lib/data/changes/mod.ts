/**
 * Changes of files as values. A *batch* is a sequence of changes that takes a folder from one consistent state to the
 * next. The states within a batch are not consistent. Replaying the batches from any earlier batch onwards gives the
 * same folder, so a journal needs no undo.
 *
 * A database appears as one file with its committed pages, without `-wal`, `-shm` and `-journal`.
 */
export { type Change, decodeChanges, encodeChanges, isInnerPath, WRITE_BYTES_MAX } from "./change.ts";
export {
  blockBytesOf,
  BLOCKS_MAX,
  type FileEntry,
  FileTable,
  hashBlock,
  PLAIN_BLOCK_BYTES,
  type TableEntry,
} from "./file_table.ts";
export { FolderWriter } from "./folder_writer.ts";
export { findDamage, isCellFile, scanFolder } from "./scan_folder.ts";
export { countGarbage } from "./garbage.ts";
