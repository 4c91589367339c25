import type { Notifier } from "../../base/mod.ts";
import type { Change, FileTable } from "../changes/mod.ts";

/** Reads the changes of a folder that one copy still lacks. */
export interface ChangeReader extends Disposable {
  /** The copy's contents after the changes that have been read. */
  readonly table: FileTable;
  /** The files that the copy lacks after the last complete batch, or has only in an older state. */
  readonly lacking: readonly UnprotectedFile[];
  /**
   * Yields one batch in groups of less than 512 KiB, or nothing if nothing has changed. The batch includes every
   * change from before this call, except in the files of `lacking`. A reader cannot be reused after a batch that threw
   * or was not read to its end. `onProgress` is called every few milliseconds while the reading advances.
   */
  read(onProgress?: () => void): AsyncIterable<readonly Change[]>;
}

/** The options of a `ChangeReader`. */
export interface ReaderOptions {
  /**
   * Whether a batch throws if the program overwrites a file without a pause, so that the copy keeps its last state.
   * Otherwise the batch has a mixture of that file's states, and names it as lacking. @default false
   */
  readonly refusesMixtures?: boolean;
  /** The one file that the reader copies, into an empty table. @default all paths */
  readonly only?: string;
}

/** A file whose changes cannot be copied while the program runs. */
export interface UnprotectedFile {
  readonly path: string;
  readonly reason: string;
}

/** The settings of a capture. */
export interface CaptureOptions {
  /** Returns the current patterns of `[cell.data] exclude`. Readers remove these paths from their copies. */
  exclude(): readonly string[];
  /** Returns the current value of `[cell.data] wal`. By default, no database is switched to WAL mode. */
  readonly maySwitchToWal?: (() => boolean) | undefined;
  /** Returns the program's first processes. The capture looks at their open files, and at those of their descendants. */
  readonly pids?: (() => readonly number[]) | undefined;
  /**
   * Whether a batch may stop those processes for less than a second. It is for a program that waits for no batch, and so
   * may write without a pause. Each batch is then of one moment, with the mapped files, or it throws. @default false
   */
  readonly mayPause?: boolean;
  /** A folder outside the program's reach, in which the capture leaves its `QuietFiles` for the next agent. */
  readonly metaFolder?: string;
  /** With `mayPause`, a file that records the disks below the folder, so that the next agent misses one that is away. */
  readonly disksFile?: string;
  /** Whether the folder is the user's, in which fewer names are Cell's own. See `PathFilter`. @default false */
  readonly isHostFolder?: boolean;
  /** Called within about a second of a change. */
  onChange(): void;
  /** Logs the changes that the capture itself makes to databases. */
  readonly log?: (line: string) => void;
}

/**
 * A time in which a folder has no change, and in which any change would cause an event. A reader that completes a batch
 * within it has nothing more to read until it ends.
 */
export interface Rest {
  /** The folder had no change from the rest's beginning up to this time, on the wall clock. It stops at the end. */
  readonly untilMs: number;
  /**
   * Has `woken` notified once, when the rest ends: within a second of an event, at `Capture.wake`, and within
   * `REST_REVIEW_MS` of any other change. A further call with the same notifier has no effect.
   */
  notifyAtEnd(woken: Notifier): void;
}

/** Tracks the changes that a program makes to its folder. */
export interface Capture extends Disposable {
  /** The folder's table at the start, if it was a follower's. */
  readonly known?: FileTable | undefined;
  /**
   * The files that cannot be copied now, apart from excluded ones. Readers leave the copy's version of them unchanged.
   */
  readonly unprotected: readonly UnprotectedFile[];
  /** The paths of the databases that are slow to copy, and would not be in WAL mode. */
  readonly slowDatabases: readonly string[];
  /** The databases that a batch has had to read at different moments, because their writes never paused. */
  readonly skewedDatabases: readonly string[];
  /** The files in which the background check has found an uncopied change within the last day. */
  readonly missedFiles: readonly string[];
  /** The number of batches, of all readers, that have lacked a file. */
  readonly incompleteBatches: number;
  /** Defined while the capture rests. The periodic jobs of the folder's service then wait for its end. */
  readonly rest: Rest | undefined;
  /** Ends the rest, and puts the next one off by some seconds. Call it when those jobs have something new to look at. */
  wake(): void;
  /** Creates a reader for a copy whose contents `table` describes. The reader takes ownership of the table. */
  reader(table: FileTable, options?: ReaderOptions): ChangeReader;
  /** Makes the changes before this call durable on this machine's disk. The first call covers the whole folder. */
  syncToDisk(): Promise<void>;
  /** Tells the capture that the program will soon be stopped, so that it hurries with the work that its end needs. */
  expectProgramEnd(): void;
  /**
   * Tells the capture that the program has exited for good. Later reads include the files that it had open. If another
   * process keeps changing a file through a mapping, its copy mixes several states, unless `mayMixStates` is false.
   */
  onProgramEnd(options?: { readonly mayMixStates?: boolean }): Promise<void>;
}
