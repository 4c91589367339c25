/**
 * The file operations that a store needs in its folder. A crash may lose any write, creation or removal, partially and
 * in any order, until the file (for contents) or the folder (for names) has been synced.
 */
export interface Disk {
  /** The folder's path, for messages. */
  readonly path: string;
  /** The names of the files. */
  list(): Promise<string[]>;
  /** Opens a file for writing, and makes it if there is none. */
  open(name: string): Promise<DiskFile>;
  /** The bytes of a file from `offset` on; fewer than `bytesMax` at its end only. */
  read(name: string, offset: number, bytesMax: number): Promise<Uint8Array>;
  remove(name: string): Promise<void>;
  syncFolder(): Promise<void>;
  /** Returns the free space on the disk. */
  freeBytes(): Promise<number>;
  /** Releases the folder's lock. */
  close(): Promise<void>;
}

/** A file that is open for writing. */
export interface DiskFile {
  /** Writes all of `bytes`. */
  write(bytes: Uint8Array, offset: number): Promise<void>;
  /** Like `write`, but resolves only when these bytes are durable. Earlier writes need not be. */
  writeSynced(bytes: Uint8Array, offset: number): Promise<void>;
  /** Truncates the file to `length` bytes. */
  truncate(length: number): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}
