import { type CopyState, type StoredRecord, whyNoOwner } from "../owner_record.ts";
import type { Facts, Placement } from "./facts.ts";
import { FullDiskWatch } from "./full_disk.ts";

/** Why a copy may not own the data while its owner makes room for another. */
export const FULL_DISK_PROBLEM = "its disk is full";

/**
 * An epoch of this copy that is over, although the store may not know that yet. A report in gossip counts only while it
 * stands, because it may be about other data of the same name, which a node has brought from another cluster.
 */
interface EndedEpoch {
  readonly epoch: number;
  readonly evidence: "refusal" | "report";
}

/** What a replica remembers from turn to turn, and tells the lease and the placement. */
export class ReplicaStatus {
  placement: Placement;
  wantsLease: boolean;
  /** Whether the service may run on this node. */
  mayRun: boolean;
  /** The last known reason why this copy may not become the owner. */
  problem: string | undefined;
  /** The id of the copy that `problem` applies to. A new or damaged copy has a different id. */
  judgedId: string | undefined;
  /** The store's last answer; undefined after a failed turn. */
  stored: StoredRecord | undefined;
  /** The fence that this node had when it last asked the store while another node was chosen. */
  askedWithFence: number | undefined;
  /** Whether the files were checked since placement has chosen this node. */
  isVerified = false;
  /** Whether this node was interrupted as the owner, so that its folder may have lost writes that were not synced. */
  hasCrashed: boolean;
  /** Whether this agent has owned the data. */
  hasOwned = false;
  /** The epoch after which this copy has left the failover to a follower that is ahead, and for how long. */
  givenWay: { readonly epoch: number; readonly untilMs: number } | undefined;
  /** The fence of a worker that has survived the agent's restart, while this node may still confirm its writes. */
  survivorFence: number | undefined;
  ended: EndedEpoch | undefined;
  fullDisk = new FullDiskWatch();

  /** `hasSurvivor` means that the previous agent's worker still runs, so the machine has not crashed. */
  constructor(copy: CopyState | undefined, hasSurvivor: boolean) {
    const resumes = copy?.role === "owner" && hasSurvivor;
    this.placement = resumes ? "chosen" : "elsewhere";
    this.wantsLease = this.mayRun = resumes;
    this.survivorFence = resumes ? copy.fence : undefined;
    this.hasCrashed = copy?.role === "owner" && !hasSurvivor;
    this.judgedId = copy?.id;
  }

  get isChosen(): boolean {
    return this.placement === "chosen";
  }

  /** Whether the last `judge` lets this node own the data, and placement wants it to. */
  get isEligible(): boolean {
    return this.isChosen && this.problem === undefined;
  }

  /** Whether the previous agent's worker waits for this node to own the data again. */
  get isResuming(): boolean {
    return this.survivorFence !== undefined && this.isChosen && this.wantsLease;
  }

  hasLaterOwner({ copy, reportedEpoch }: Pick<Facts, "copy" | "reportedEpoch">): boolean {
    if (this.ended === undefined || this.ended.epoch !== copy?.epoch) return false;
    return this.ended.evidence === "refusal" || reportedEpoch > copy.epoch;
  }

  /** Returns why this copy may not own the data under the store's record; undefined if it may. */
  objectionTo(stored: StoredRecord, facts: Facts): string | undefined {
    const { copy, isIntact } = facts;
    if (copy !== undefined && copy.role !== "detached" && !isIntact) {
      return "its folder or the file .copy.here in it was deleted or replaced, or its disk is away";
    }
    if (this.hasLaterOwner(facts)) return "another node has taken the data over";
    if (this.fullDisk.isHandingOver(facts, stored.record)) return FULL_DISK_PROBLEM;
    if (this.givenWay && this.givenWay.epoch === stored.record?.epoch && facts.nowMs < this.givenWay.untilMs) {
      return "another copy has later writes";
    }
    if (copy === undefined && stored.record === undefined && facts.hasCopyElsewhere) {
      return "other nodes have copies of its data, of which the store has no record";
    }
    return whyNoOwner(stored, isIntact ? copy : undefined, this.hasCrashed && copy?.role === "owner");
  }

  /** Returns the fence with which this node can claim the data now. Any worker but a survivor has to exit first. */
  fenceToClaim({ fence, settings, isRunning }: Facts): number | undefined {
    if (!this.wantsLease || settings === undefined) return undefined;
    // After a late renewal the node briefly has no fence. The same one again proves that no other node had the lease.
    const isSurvivor = this.mayRun || (this.isResuming && fence === this.survivorFence);
    return !isRunning || isSurvivor ? fence : undefined;
  }

  /** Remembers the store's answer, and the `objectionTo` it. */
  judge(stored: StoredRecord, facts: Facts): void {
    this.stored = stored;
    this.judgedId = facts.copy?.id;
    this.problem = this.objectionTo(stored, facts);
  }

  /** Drains a survivor that has lost its lease, so that no worker starts before the next claim. */
  stopWithoutLease({ fence }: Facts): void {
    if (!this.wantsLease || fence === undefined) this.mayRun = false;
  }

  /** Ends the worker, and lets the lease go. */
  standDown(): void {
    this.wantsLease = this.mayRun = false;
  }
}
