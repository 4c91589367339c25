/** The states of a chosen copy on its way to owning the data through the store and the lease. */
import type { StoredRecord } from "../owner_record.ts";
import type { Effect } from "./effect.ts";
import { Claiming } from "./owning.ts";
import { type Input, type Next, Pausing, type State } from "./state.ts";

/** A damaged copy gets a new id here, and so leaves the in-sync set. */
export class Verifying implements State {
  readonly effect: Effect = { kind: "check files", occasion: "takeover" };

  next({ status }: Input): Next {
    status.isVerified = true;
    return "next turn";
  }
}

/** Asks whether to want the lease. The copy still follows, because the owner may be alive. */
export class Asking implements State {
  readonly effect: Effect = { kind: "read", isOptional: false };

  next({ status, facts, answer }: Input): Next {
    // A full disk may have no room for the permit. The last owner would then keep the others waiting for ever.
    const lacksRoom = facts.fence === undefined && status.fullDisk.isHandOverDue(facts, answer!.record);
    if (lacksRoom) status.fullDisk.beginHandOver(facts);
    status.judge(answer!, facts);
    status.wantsLease = status.isEligible;
    status.stopWithoutLease(facts);
    const fence = status.fenceToClaim(facts);
    return fence === undefined ? "rest" : new Pausing(() => new AskingAgain(fence));
  }
}

/** The old owner may have dropped this copy, and answered writes without it, since the first answer. */
class AskingAgain implements State {
  readonly effect: Effect = { kind: "read", isOptional: false };

  constructor(private readonly fence: number) {}

  next({ status, facts, answer }: Input): Next {
    status.judge(answer!, facts);
    return status.isEligible ? new CheckingDisk(answer!, this.fence) : "rest";
  }
}

/** A copy from an older image of the disk, or a damaged one, gets a new id here. */
class CheckingDisk implements State {
  readonly effect: Effect;

  constructor(private readonly stored: StoredRecord, private readonly fence: number) {
    this.effect = { kind: "retire if reset", stored };
  }

  next({ status, facts }: Input): Next {
    const { stored, fence } = this;
    status.judge(stored, facts);
    return status.isEligible ? new Claiming({ kind: "record", stored }, fence) : "rest";
  }
}
