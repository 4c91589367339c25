/** The states of a chosen copy on its way to owning the data through the store and the lease. */
import { MINUTE } from "../../../base/mod.ts";
import { isFailover, type StoredRecord } from "../owner_record.ts";
import type { Effect } from "./effect.ts";
import { Claiming } from "./owning.ts";
import { type Input, type Next, Pausing, type State } from "./state.ts";

/** How long a copy leaves the failover to a follower that is ahead. That one may turn out to be unable. */
const GIVE_WAY_MS = 1 * MINUTE;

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
    if (!status.isEligible) return "rest";
    // An image needs a boot, so a copy that this agent has seen up to date takes over without a further wait.
    const mayBeImage = !facts.hasFollowerCaughtUp && !status.hasOwned;
    const { record } = stored;
    if (mayBeImage && record && facts.copy && isFailover(record, facts.copy)) return new Comparing(stored, fence);
    return new Claiming({ kind: "record", stored, isConfirmed: true }, fence);
  }
}

/** Keeps a recent image of the disk from overwriting a follower that has later writes. */
class Comparing implements State {
  readonly effect: Effect;

  constructor(private readonly stored: StoredRecord, private readonly fence: number) {
    this.effect = { kind: "compare copies", record: stored.record! };
  }

  next({ status, facts, standing }: Input): Next {
    const { stored, fence } = this;
    const { epoch } = stored.record!;
    // Give way only once, because a follower that cannot take over would keep the service down for ever.
    if (standing === "behind" && status.givenWay?.epoch !== epoch) {
      status.givenWay = { epoch, untilMs: facts.nowMs + GIVE_WAY_MS };
    }
    status.judge(stored, facts);
    if (!status.isEligible) return "next turn";
    return new Claiming({ kind: "record", stored, isConfirmed: standing === "confirmed" }, fence);
  }
}
