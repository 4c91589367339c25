import { MINUTE, SECOND } from "../../base/mod.ts";

/** How closely a backup follows its folder. */
export interface Pace {
  /** The interval between two readings of the folder. */
  readonly readMs: number;
  /** How far the backup may be behind, and how far a restored state may be before its time without counting as a gap. */
  readonly behindMsMax: number;
}

/** How far the backup of `[cell.data]` may be behind. */
export const BEHIND_MS_MAX: number = 10 * SECOND;
/** The pace for `[cell.data]`, whose capture never stops the program. */
export const CONTINUOUS: Pace = { readMs: 0, behindMsMax: BEHIND_MS_MAX };
/** The pace for a capture that may pause the program. One failed reading leaves the backup within its minute. */
export const WITH_PAUSES: Pace = { readMs: 15 * SECOND, behindMsMax: MINUTE };
