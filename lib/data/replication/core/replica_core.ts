import { type CopyState, RESET_PROBLEM } from "../owner_record.ts";
import { Asking, Verifying } from "./candidate.ts";
import type { Effect, Result } from "./effect.ts";
import { askIfPossible, endExemption, isExempt, ownForced, ownReserved } from "./exempt.ts";
import type { Facts, Placement } from "./facts.ts";
import { Standby } from "./standby.ts";
import { type Input, Pausing, type State, Working } from "./state.ts";
import { ReplicaStatus } from "./status.ts";

/**
 * What a copy is at the start of a turn. The first that applies counts.
 *
 * - "worked on": a command waits to change its files.
 * - "overruled": it is exempt from the lease, although another node owns the data, or another cluster's store decides.
 * - "forced": `cell data takeover` has made it the owner, and the store has not recorded that.
 * - "standby": placement has chosen another node.
 * - "unverified": it is chosen, and its files were not checked since.
 * - "reserved": it is chosen, and no other node may take over.
 * - "candidate": it is chosen, and needs the store and the lease.
 */
type Role = "worked on" | "overruled" | "forced" | "standby" | "unverified" | "reserved" | "candidate";

/** The state machine of one service's data on one node. `mod.ts` draws its states. */
export class ReplicaCore {
  readonly status: ReplicaStatus;
  /** Undefined between turns. */
  #state: State | undefined;

  /** For `hasSurvivor`, see `ReplicaStatus`. */
  constructor(copy: CopyState | undefined, hasSurvivor: boolean) {
    this.status = new ReplicaStatus(copy, hasSurvivor);
  }

  /** Begins a turn, or goes on after the last effect, which had `result`. Returns the next effect, or the turn's end. */
  step(facts: Facts, result?: Result): Effect | "rest" | "next turn" {
    const [answer, standing] = typeof result === "string" ? [undefined, result] : [result, undefined];
    const input = { status: this.status, facts, answer, standing };
    this.status.fullDisk.observe(facts);
    const next = this.#state === undefined ? firstState(input) : this.#state.next(input);
    this.#state = typeof next === "string" ? undefined : next;
    return typeof next === "string" ? next : next.effect;
  }

  place(placement: Placement): void {
    const { status } = this;
    status.placement = placement;
    status.isVerified = false;
    if (placement !== "chosen") status.mayRun = false;
  }

  /** Ends the turn after an error. Without a `problem` the store was silent or had changed, which is no fault of this copy. */
  onFailure(problem: string | undefined): void {
    const { status } = this;
    this.#state = undefined;
    status.stored = undefined;
    if (problem === undefined) status.wantsLease = status.isChosen;
    else {
      status.problem = problem;
      status.standDown();
    }
  }

  /** Call it when the `Owner` of `epoch` is closed, for whatever reason. */
  onOwnerClosed(epoch: number, isSuperseded: boolean): void {
    const { status } = this;
    status.mayRun = false;
    if (isSuperseded && status.ended?.epoch !== epoch) status.ended = { epoch, evidence: "refusal" };
  }
}

function roleOf({ status, facts }: Input): Role {
  if (facts.hasTask) return "worked on";
  if (isExempt(facts) && (status.hasLaterOwner(facts) || facts.isFromEarlierMembership)) return "overruled";
  if (facts.copy?.isForced && facts.isIntact) return "forced";
  if (!status.isChosen) return "standby";
  if (!status.isVerified) return "unverified";
  return facts.reservation === undefined ? "candidate" : "reserved";
}

function firstState(input: Input): State {
  const { status, facts } = input;
  if (!status.isResuming || !facts.isRunning) status.survivorFence = undefined;
  if (facts.copy?.isReset) status.problem = RESET_PROBLEM;
  switch (roleOf(input)) {
    case "worked on":
      return new Pausing(() => new Working());
    case "overruled":
      return new Pausing(endExemption);
    case "forced":
      return askIfPossible(input, ownForced);
    case "standby":
      status.wantsLease = false;
      return new Standby();
    case "unverified":
      return new Verifying();
    case "reserved":
      status.problem = undefined;
      status.wantsLease = true;
      return askIfPossible(input, ownReserved);
    case "candidate":
      return new Asking();
  }
}
