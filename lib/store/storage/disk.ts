/**
 * The few things that a store asks of its folder. What was written, made or removed may be lost in a crash, in part and
 * in any order, until the file (for its bytes) or the folder (for its names) has been synced.
 */
export interface Disk {
  /** For people. */
  readonly path: string;
  /** The names of the files. */
  list(): Promise<string[]>;
  /** Opens a file for writing, and makes it if there is none. */
  open(name: string): Promise<DiskFile>;
  /** The bytes of a file from `offset` on; fewer than `bytesMax` at its end only. */
  read(name: string, offset: number, bytesMax: number): Promise<Uint8Array>;
  remove(name: string): Promise<void>;
  syncFolder(): Promise<void>;
  /** How much more fits. */
  freeBytes(): Promise<number>;
  /** Lets another process have the folder. */
  close(): Promise<void>;
}

/** A file that is open for writing. */
export interface DiskFile {
  /** Writes all of `bytes`. */
  write(bytes: Uint8Array, offset: number): Promise<void>;
  /** The same, and done when it is durable. What was written before need not be. */
  writeSynced(bytes: Uint8Array, offset: number): Promise<void>;
  /** Cuts the file off. */
  truncate(length: number): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}
