import { CellError } from "../../base/mod.ts";
import { configurationOf, EMPTY_CONFIGURATION, encodeConfiguration, type MemberId } from "../membership/mod.ts";
import type { Entry } from "./log_entry.ts";
import type { Base, PartialSnapshot } from "./snapshot.ts";
import type { Ballot } from "./pending_disk_writes.ts";

/** The state that a member loads from disk at startup: the sum of all its durable writes. */
export interface StoredState {
  readonly ballot: Ballot;
  readonly base: Base;
  /** All entries after the base, without a gap. */
  readonly entries: readonly Entry[];
  /** The index of the last entry applied to the state machine; at least the base's index. */
  readonly appliedIndex: number;
  /** The progress of a snapshot that the member has only partly received; undefined if there is none. */
  readonly partialSnapshot: PartialSnapshot | undefined;
}

/** The stored state of a new, empty member, which waits until a leader contacts it. */
export const NOTHING_STORED: StoredState = {
  ballot: { term: 0, votedFor: undefined },
  base: { index: 0, term: 0, configuration: EMPTY_CONFIGURATION },
  entries: [],
  appliedIndex: 0,
  partialSnapshot: undefined,
};

/**
 * The state of a member of a new group: store it, then start with it. All founders must name the same voters. A member
 * that is added later starts with `NOTHING_STORED`.
 */
export function foundingState(voters: readonly MemberId[]): StoredState {
  const data = encodeConfiguration(configurationOf(voters));
  return {
    ...NOTHING_STORED,
    ballot: { term: FOUNDING_TERM, votedFor: undefined },
    entries: [{ index: 1, term: FOUNDING_TERM, kind: "configuration", data }],
  };
}

const FOUNDING_TERM = 1;

/** Validates a stored state. Throws DATA_LOSS if it is inconsistent. */
export function checkStoredState({ ballot, base, entries, appliedIndex }: StoredState): void {
  let { index, term } = base;
  for (const entry of entries) {
    if (entry.index !== index + 1 || entry.term < term) {
      throw damaged(`entry ${entry.index} of term ${entry.term} follows entry ${index} of term ${term}`);
    }
    ({ index, term } = entry);
  }
  if (ballot.term < term) throw damaged(`the log ends in term ${term}, and the vote is of term ${ballot.term}`);
  if (appliedIndex < base.index || appliedIndex > index) {
    throw damaged(`the state machine is at ${appliedIndex}, and the log goes from ${base.index} to ${index}`);
  }
}

function damaged(found: string): CellError {
  return new CellError("DATA_LOSS", `starting a member: ${found}. Nothing was changed.`);
}
