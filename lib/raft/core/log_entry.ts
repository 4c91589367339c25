/**
 * The purpose of an entry. "command": for the state machine. "noop": a new leader's first, with which it commits what
 * came before. "configuration": the members from here on.
 */
export type EntryKind = "command" | "noop" | "configuration";

/**
 * One entry of the log. Its bytes must not be modified after it is proposed, because sending and storing share them.
 */
export interface Entry {
  /** The entry's position in the log, starting at 1. */
  readonly index: number;
  /** The term of the leader that made it. */
  readonly term: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** A place in a log. Two logs that have the same term at the same index are equal up to there. */
export interface Position {
  readonly index: number;
  readonly term: number;
}

/** The approximate size of an entry apart from its data, in memory, in a message and on disk. */
const ENTRY_OVERHEAD_BYTES = 32;

/** Returns the size with which an entry counts against all byte limits. */
export function sizeOf(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}
