import type { CaptureOptions } from "../capture/mod.ts";
import type { Takeover } from "./forks.ts";

/** The folders and dependencies of a `FolderCopy`. */
export interface FolderCopyOptions extends Pick<CaptureOptions, "pids"> {
  readonly folder: string;
  readonly metaFolder: string;
  /** Creates the data folder. Throws if its disk is not available. */
  prepareFolder(): void;
  /** Throws while any call on the data folder would hang. The copy is not intact meanwhile, unless `isStalled`. */
  readonly assertAnswers?: () => void;
  /** Whether the disk does not answer, but may do so in a moment. */
  readonly isStalled?: () => boolean;
  exclude(): readonly string[];
  /** See `CaptureOptions.maySwitchToWal`. */
  readonly maySwitchToWal?: () => boolean;
  /** Returns the manual takeovers of this data that the cluster knows. */
  takeovers(): Promise<readonly Takeover[]>;
  log(line: string): void;
}
