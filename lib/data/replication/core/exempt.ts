/** The states of a copy that may own the data without the store: it is reserved, or a user has forced a takeover. */
import type { StoredRecord } from "../owner_record.ts";
import { isStillReserved } from "../reservation.ts";
import type { Effect } from "./effect.ts";
import { Claiming } from "./owning.ts";
import { type Input, type Next, Pausing, type State } from "./state.ts";

/** Decides with a paused follower. `stored` is undefined if the store has not answered. */
type Decide = (input: Input, stored: StoredRecord | undefined) => Next;

/** Begins the turn of an exempt copy. A worker that has survived its agent must not wait for a silent store. */
export function askIfPossible({ status }: Input, decide: Decide): State {
  return status.mayRun ? new Pausing((input) => decide(input, undefined)) : new AskingIfPossible(decide);
}

class AskingIfPossible implements State {
  readonly effect: Effect = { kind: "read", isOptional: true };

  constructor(private readonly decide: Decide) {}

  next({ status, answer }: Input): Next {
    if (answer === undefined) status.wantsLease = status.isChosen;
    return new Pausing((input) => this.decide(input, answer));
  }
}

/** Owns reserved data, unless gossip or the store knows of a takeover. */
export function ownReserved(input: Input, stored: StoredRecord | undefined): Next {
  const { status, facts, facts: { reservation } } = input;
  if (reservation === undefined) return "rest";
  status.stopWithoutLease(facts);
  // A takeover counts even if this node cannot own yet, because it would keep the lease from the new owner.
  if (facts.reportedEpoch > reservation.record.epoch) {
    status.ended = { epoch: reservation.record.epoch, evidence: "report" };
    return "rest";
  }
  if (stored !== undefined && !isStillReserved(stored, reservation.record)) return endExemption(input);
  const fence = status.fenceToClaim(facts);
  if (fence === undefined) return "rest";
  // A worker that has survived its agent proves that the disk has not gone back.
  if (status.mayRun) return new Claiming({ kind: "reservation", reservation }, fence);
  return new CheckingReservedDisk(stored, fence);
}

/** A copy from an older image of the disk loses its reservation here. */
class CheckingReservedDisk implements State {
  readonly effect: Effect;

  constructor(stored: StoredRecord | undefined, private readonly fence: number) {
    this.effect = { kind: "retire if reset", stored };
  }

  next({ facts: { reservation } }: Input): Next {
    return reservation === undefined ? "rest" : new Claiming({ kind: "reservation", reservation }, this.fence);
  }
}

/** Owns the data after `cell data takeover` while the store is silent. Once it answers, the usual rules apply again. */
export function ownForced({ status, facts }: Input, stored: StoredRecord | undefined): Next {
  if (!facts.copy?.isForced) return "rest";
  status.problem = undefined;
  status.isVerified = true;
  if (stored !== undefined) {
    status.standDown();
    return new ReturningLease(new RecordingTakeover(stored));
  }
  status.stopWithoutLease(facts);
  const fence = status.fenceToClaim(facts);
  return fence === undefined ? "rest" : new Claiming({ kind: "takeover" }, fence);
}

class RecordingTakeover implements State {
  readonly effect: Effect;

  constructor(stored: StoredRecord) {
    this.effect = { kind: "record takeover", stored };
  }

  next(): Next {
    return "rest";
  }
}

/** Whether the copy's disk lets it own the data without the store. */
export function isExempt({ copy, isIntact }: Input["facts"]): boolean {
  return isIntact && (copy?.isForced === true || copy?.reservation !== undefined);
}

/** Makes the copy ask the store again before it owns the data. */
export function endExemption({ status, facts }: Input): Next {
  if (!isExempt(facts)) return "next turn";
  status.standDown();
  return new DroppingExemption();
}

class DroppingExemption implements State {
  readonly effect: Effect = { kind: "drop exemption" };

  next(): Next {
    return new ReturningLease("next turn");
  }
}

/** An exempt worker's fence may be one that the store has given to another node, so the next worker needs a new lease. */
class ReturningLease implements State {
  readonly effect: Effect = { kind: "await idle lease" };

  constructor(private readonly afterwards: Next) {}

  next(): Next {
    return this.afterwards;
  }
}
