/** The states of the data's owner, from its claim to its release. */
import type { ClaimBasis, Effect } from "./effect.ts";
import { FullDiskWatch } from "./full_disk.ts";
import type { Input, Next, State } from "./state.ts";
import { FULL_DISK_PROBLEM, type ReplicaStatus } from "./status.ts";

type ReleaseCause = Extract<Effect, { kind: "release" }>["cause"];

/** Begins the next epoch. The follower is paused. */
export class Claiming implements State {
  readonly effect: Effect;

  constructor(private readonly basis: ClaimBasis, private readonly fence: number) {
    this.effect = { kind: "claim", basis, fence };
  }

  next(input: Input): Next {
    const { status } = input;
    status.mayRun = status.isChosen;
    status.hasCrashed = false;
    status.hasOwned = true;
    status.survivorFence = undefined;
    // The new worker needs time to start, and the followers to report their disks.
    status.fullDisk = new FullDiskWatch();
    status.fullDisk.observe(input.facts);
    return new Owning(this.fence, this.basis.kind === "takeover").next(input);
  }
}

/** The worker may run, and the `Owner` confirms its writes. */
class Owning implements State {
  readonly effect: Effect = { kind: "wait" };

  constructor(readonly fence: number, private readonly isForced: boolean) {}

  next(input: Input): Next {
    return endOfOwnership(input, this.fence) ?? (this.isForced ? new ProbingStore(this) : this);
  }
}

/** The owner of a forced takeover goes on until the store can record it. */
class ProbingStore implements State {
  readonly effect: Effect = { kind: "read", isOptional: true };

  constructor(private readonly owning: Owning) {}

  next(input: Input): Next {
    if (input.answer !== undefined) return release(input.status, "no longer wanted");
    return endOfOwnership(input, this.owning.fence) ?? this.owning;
  }
}

/** Returns the state in which the ownership with `fence` ends; undefined if it goes on. */
function endOfOwnership({ status, facts }: Input, fence: number): State | undefined {
  const { record, isSuperseded, needsRestart } = facts.owner!;
  if (facts.isClosed) return new Abandoning();
  // An owner with a lease needs no report: it has lost the lease before another node could take over.
  const needsNoLease = facts.reservation !== undefined || facts.copy?.isForced === true;
  if (needsNoLease && !isSuperseded && facts.reportedEpoch > record.epoch) {
    status.ended = { epoch: record.epoch, evidence: "report" };
    return release(status, "later owner");
  }
  if (isSuperseded) return release(status, "later owner");
  const isAble = facts.fence === fence && facts.isIntact && !needsRestart;
  if (!isAble || !status.mayRun || facts.hasTask) return release(status, "no longer wanted");
  if (!status.fullDisk.isHandOverDue(facts, record)) return undefined;
  status.fullDisk.beginHandOver(facts);
  status.problem = FULL_DISK_PROBLEM;
  return release(status, "full disk");
}

/** The lease stays wanted, because the copies still need the last writes. */
function release(status: ReplicaStatus, cause: ReleaseCause): State {
  status.mayRun = false;
  return new Releasing(cause);
}

class Releasing implements State {
  readonly effect: Effect;

  constructor(cause: ReleaseCause) {
    this.effect = { kind: "release", cause };
  }

  next(): Next {
    return "next turn";
  }
}

/** The agent stops as if it had crashed, and its worker goes on. */
class Abandoning implements State {
  readonly effect: Effect = { kind: "abandon" };

  next(): Next {
    return "rest";
  }
}
