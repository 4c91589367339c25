import { type Bounds, GIB, MIB, validateOptions } from "../../base/mod.ts";

/**
 * Limits that an operator may change. They are part of the state, changed by a command: all members have to refuse the
 * same commands.
 */
export interface Settings {
  /**
   * The maximum total size of keys and values, including `ENTRY_OVERHEAD_BYTES` per key. Beyond it, writes that add
   * data are refused. Each member holds all data in memory.
   * @default 512 MiB
   */
  readonly bytesMax: number;
  /**
   * The maximum number of changes kept for watches and for reads at old revisions. More let a watch be disconnected for
   * longer, but enlarge every checkpoint.
   * @default 100000
   */
  readonly historyChangesMax: number;
  /**
   * The maximum size of the kept changes, including their previous values. The last revision is kept whatever its size.
   * @default 64 MiB
   */
  readonly historyBytesMax: number;
}

export const DEFAULT_SETTINGS: Settings = {
  bytesMax: 512 * MIB,
  historyChangesMax: 100_000,
  historyBytesMax: 64 * MIB,
};

const BOUNDS: Bounds<Settings> = {
  bytesMax: [0, 1024 * GIB],
  historyChangesMax: [0, 100_000_000],
  historyBytesMax: [0, 1024 * GIB],
};

/** The settings with some changed. Throws INVALID_ARGUMENT naming the one that is out of bounds. */
export function changedSettings(settings: Settings, changes: Partial<Settings>): Settings {
  return validateOptions("store", settings, changes, BOUNDS);
}
