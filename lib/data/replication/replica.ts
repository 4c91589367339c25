import { CellError, HOUR, MINUTE, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import type { CopyHint, Exemption } from "../../fleet/core/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import {
  type Claim,
  claim,
  force,
  forcedClaim,
  ownerState,
  recordDetachment,
  recordTakeover,
  reservedClaim,
} from "./claim.ts";
import { CopyCheck } from "./copy_check.ts";
import { hintOf } from "./copy_hint.ts";
import { SYNC_MS_MAX } from "./copy_link.ts";
import { dropExemption, retireIfReset } from "./disk_reset.ts";
import { Follower } from "./follower.ts";
import { FullDiskWatch } from "./full_disk.ts";
import { discardIfSurplus, release } from "./give_up.ts";
import { LaterOwner } from "./later_owner.ts";
import { notOwner, Owner } from "./owner.ts";
import { type CopyState, isReserved, RESET_PROBLEM, type StoredRecord, whyNoOwner } from "./owner_record.ts";
import type { Placement, ReplicaPorts } from "./ports.ts";
import { RecentBatches } from "./recent_batches.ts";
import { exemptionOf, isFromEarlierMembership, isStillReserved, reservationOf } from "./reservation.ts";
import { beginLog } from "./sent_log.ts";

/**
 * The intervals of the replica's control loop. The first applies on the node chosen to run the service, the second on
 * other nodes, and the third once the service was removed.
 */
const CHOSEN_STEP_MS = 250 * MS;
const STEP_MS = 2 * SECOND;
const UNUSED_STEP_MS = 15 * SECOND;
const PROCESS_POLL_MS = 10 * MS;
/** The timeout for sending a whole folder. */
const TRANSFER_MS_MAX = 1 * HOUR;
/** How long a write waits after an agent restart, while the agent reaches the store and reads the folder. */
const RESUME_MS_MAX = 5 * MINUTE;

/**
 * Manages one service's data on one node. Placement chooses a node through gossip. This class then asks the store
 * whether that node may own the data, and only then requests the lease. A single loop makes all role changes.
 */
export class Replica {
  readonly follower: Follower;
  owner: Owner | undefined;
  wantsLease: boolean;
  /** Whether the service may run on this node. */
  mayRun: boolean;
  /** The last known reason why this node's copy of the data may not become the owner; undefined if none is known. */
  problem: string | undefined;
  /** The id of the copy that `problem` applies to. A new or damaged copy has a different id. */
  #judgedId: string | undefined;
  /** The store's last answer; undefined after a failed step. */
  #stored: StoredRecord | undefined;
  /** The fencing token that this node had when it last asked the store while another node was chosen. */
  #askedWithFence: number | undefined;
  #placement: Placement;
  /** Whether this node was interrupted as the owner, so that its folder may have lost writes that were not synced. */
  #hasCrashed: boolean;
  /**
   * The fencing token of a worker that survived the agent's restart. It is kept for as long as this node may resume
   * ownership and confirm that worker's writes.
   */
  #resumedFence: number | undefined;
  #isVerified = false;
  readonly #check: CopyCheck;
  readonly #laterOwner: LaterOwner;
  readonly #batches = new RecentBatches();
  /** Pending work on the data folder, such as a restore. It runs once this node has stopped acting as the owner. */
  #task: (() => Promise<void>) | undefined;
  readonly #fullDisk: FullDiskWatch;
  #isClosed = false;
  readonly #woken = new Notifier();
  readonly #stepped = new Notifier();

  /** `isResumed` means that the previous agent's worker still runs, so the machine has not crashed. */
  constructor(private readonly ports: ReplicaPorts, isResumed: boolean) {
    const wasOwner = ports.disk.state?.role === "owner";
    this.wantsLease = this.mayRun = wasOwner && isResumed;
    this.#resumedFence = this.mayRun ? ports.disk.state!.fence : undefined;
    this.#placement = this.mayRun ? "chosen" : "elsewhere";
    this.#judgedId = ports.disk.state?.id;
    this.#hasCrashed = wasOwner && !isResumed;
    this.#laterOwner = new LaterOwner(ports);
    this.#fullDisk = new FullDiskWatch(ports);
    this.follower = new Follower(ports, () => this.owner?.onLaterEpoch(), () => this.wake());
    this.#check = new CopyCheck(ports, this.follower);
  }

  /** Whether placement has chosen this node, and its copy is not verified yet. */
  get isPreparing(): boolean {
    return this.#placement === "chosen" && !this.#isVerified;
  }

  /** See `exemptionOf`. It ends when this node learns of a later owner. */
  get exemption(): Exemption | undefined {
    return this.owner?.isSuperseded || this.#laterOwner.isKnown ? undefined : exemptionOf(this.ports);
  }

  /**
   * Whether this node cannot hand the data over now: it is reserved for this node, or a worker that has survived its
   * agent still needs an owner for its last writes.
   */
  get mustStay(): boolean {
    if (this.owner === undefined) return this.#isResuming || reservationOf(this.ports.disk) !== undefined;
    return isReserved(this.owner.record) && !this.owner.mayHandOver;
  }

  /** Whether the store's last answer names this copy as the owner, so that no other copy had taken over by then. */
  get isLastOwner(): boolean {
    const record = this.#stored?.record;
    const { state } = this.ports.disk;
    if (record === undefined || state === undefined || record.store !== this.#stored?.store) return false;
    return record.owner === state.id && record.epoch >= state.epoch;
  }

  /** Whether the store's last answer names a later owner than this copy has known. */
  get isOvertaken(): boolean {
    const record = this.#stored?.record;
    const { state } = this.ports.disk;
    if (record === undefined || state === undefined || record.store !== this.#stored?.store) return false;
    return record.owner !== state.id && record.epoch > state.epoch;
  }

  /**
   * Whether this former owner has got the lease, and has not asked the store since. Another node may have owned the data
   * in between, of which gossip can tell only seconds later.
   */
  get mustAskStore(): boolean {
    const { disk, leaseState, fence } = this.ports;
    if (disk.state?.role !== "released" || leaseState() === "none" || fence() === undefined) return false;
    return this.#stored === undefined || this.#askedWithFence !== fence();
  }

  get hint(): CopyHint | undefined {
    const { follower, problem, ports: { disk: { state } } } = this;
    return state && hintOf(state, { follower, problem, isFull: this.#fullDisk.isFull, judgedId: this.#judgedId });
  }

  /** Runs until `close`. Never throws. */
  async run(): Promise<void> {
    for (let failure = ""; !this.#isClosed;) {
      const seen = this.#woken.count;
      try {
        await this.#step();
        failure = "";
      } catch (error) {
        const { code, message } = toCellError(error);
        this.#stored = undefined;
        // An unreachable store is not a fault of this copy, and the lease's renewal reports it.
        if (code === "UNAVAILABLE" || code === "ABORTED") this.wantsLease = this.#placement === "chosen";
        else {
          this.problem = message;
          this.wantsLease = false;
          this.mayRun = false;
          if (message !== failure) this.ports.log(`error: its copy: ${failure = message}`);
        }
      }
      this.#publish();
      const pauseMs = { chosen: CHOSEN_STEP_MS, elsewhere: STEP_MS, unused: UNUSED_STEP_MS }[this.#placement];
      await this.ports.clock.wait(pauseMs, this.#woken, seen);
    }
  }

  place(placement: Placement): void {
    if (placement === this.#placement) return;
    this.#placement = placement;
    this.#isVerified = false;
    if (placement !== "chosen") this.mayRun = false;
    this.wake();
  }

  /** Wakes the replica's loop. Call it when the lease or the disk's state has changed. */
  wake(): void {
    this.#woken.notify();
  }

  /**
   * Like `Owner.sync`. `fence` is the worker's fencing token. After an agent restart, it waits until this node is the
   * owner again.
   */
  async sync(fence: number): Promise<WriteCoverage> {
    if (this.owner === undefined) await this.#until(() => this.owner !== undefined || !this.#isResuming, RESUME_MS_MAX);
    if (this.owner?.header.fence !== fence) throw notOwner();
    const { owner } = this;
    await owner.sync();
    return owner.coverage();
  }

  /** Stops the service, runs `work` on the folder, and resolves when all copies have the result. */
  async replaceFiles(work: () => Promise<void>): Promise<void> {
    const epoch = this.owner?.header.epoch;
    await this.#withoutOwner(async () => {
      const { disk } = this.ports;
      if (disk.state?.role !== "released" || disk.state.epoch !== epoch) throw notOwner();
      // Mark the copy as crashed while `work` changes its files. If the work is interrupted, the node then recovers the
      // data from another copy, if there is one.
      this.#hasCrashed = true;
      await disk.save({ ...disk.state, role: "owner" });
      await work();
      this.#hasCrashed = false;
    });
    await this.#until(() => this.owner !== undefined, SYNC_MS_MAX);
    if (this.owner?.header.startChecksum !== "") throw notOwner();
    await this.owner.sync(TRANSFER_MS_MAX);
  }

  /**
   * Makes this node's files the service's authoritative data, for `cell data takeover`. `known` has the highest epoch
   * and fencing token of all copies.
   */
  takeOver(known: Pick<CopyState, "epoch" | "fence">): Promise<void> {
    return this.#withoutOwner(async () => {
      await this.#giveLeaseBack();
      await force(this.ports, known);
      this.#hasCrashed = false;
      this.problem = undefined;
    });
  }

  /** Gives up ownership. Resolves when the data is released, or after `timeoutMs`. */
  async leave(timeoutMs: number): Promise<void> {
    this.place("elsewhere");
    await this.#until(() => this.owner === undefined, timeoutMs);
  }

  /** Stops at once, as a crash of the agent would. */
  close(): void {
    this.#isClosed = true;
    this.owner?.close();
    void this.follower.pause();
    this.wake();
  }

  /** Whether the previous agent's worker still runs, and waits for this node to own the data again. */
  get #isResuming(): boolean {
    return this.#resumedFence !== undefined && this.#placement === "chosen" && this.wantsLease;
  }

  async #step(): Promise<void> {
    const { disk } = this.ports;
    this.#fullDisk.check();
    if (!this.#isResuming || !this.ports.isRunning()) this.#resumedFence = undefined;
    if (this.#task !== undefined) await this.#runTask(this.#task);
    if (this.#laterOwner.isKnown || isFromEarlierMembership(this.ports)) await this.#endExemption();
    if (disk.state?.isForced && disk.isIntact()) return await this.#stepForced();
    if (disk.state?.isReset) this.problem = RESET_PROBLEM;
    if (this.#placement !== "chosen") {
      this.wantsLease = false;
      await this.#check.runIfDue();
      return await this.#stepUnchosen();
    }
    if (!this.#isVerified) await this.#check.runForTakeover();
    this.#isVerified = true;
    if (reservationOf(disk) !== undefined) return await this.#stepReserved();
    const first = await this.ports.store.read();
    // A full disk may have no room for the permit. The last owner would then keep the others waiting for ever.
    if (first.record !== undefined && this.ports.fence() === undefined) this.#fullDisk.beginsHandOver(first.record);
    this.wantsLease = this.#mayOwn(first);
    const fence = this.#fenceToOwn();
    if (fence === undefined) return;
    using _paused = await this.follower.pause();
    // Read the ownership record from the store again, because this node's copy of the data could still change until the
    // follower was paused.
    const stored = await this.ports.store.read();
    if (!this.#mayOwn(stored) || await retireIfReset(this.ports, stored)) return;
    // `retireIfReset` reads the copy's position, which gives a damaged copy a new id.
    if (!this.#mayOwn(stored)) return;
    await this.#own(await claim(this.ports, stored), fence);
  }

  async #stepUnchosen(): Promise<void> {
    const { disk, store } = this.ports;
    if (disk.state === undefined) return;
    if (this.follower.isInSync) {
      this.problem = undefined;
      this.#judgedId = disk.state.id;
      return;
    }
    const fence = this.ports.fence();
    const stored = await store.read();
    this.#askedWithFence = fence;
    this.#mayOwn(stored);
    if (disk.state.role === "detached") {
      return this.#placement === "unused" ? await recordDetachment(this.ports, stored) : undefined;
    }
    await discardIfSurplus(this.ports, this.follower, stored);
    if (this.problem === undefined && stored.record?.phase === "owned") await this.#check.runEarly();
  }

  /**
   * Runs one step of the control loop after `cell data takeover` has forced this node to own the data. The node works
   * without the Raft store and a lease until the store answers, and then uses both again.
   */
  async #stepForced(): Promise<void> {
    using _paused = await this.follower.pause();
    if (!this.ports.disk.state?.isForced) return;
    const stored = this.mayRun ? undefined : await this.ports.store.read().catch(() => undefined);
    this.problem = undefined;
    this.#isVerified = true;
    if (stored !== undefined) {
      await this.#giveLeaseBack();
      return await recordTakeover(this.ports, stored);
    }
    this.wantsLease = this.#placement === "chosen";
    const fence = this.#fenceToOwn();
    if (fence !== undefined) await this.#own(forcedClaim(this.ports), fence);
  }

  /** Owns reserved data, unless gossip or the store knows of a takeover. A silent store does not keep it from that. */
  async #stepReserved(): Promise<void> {
    const { ports } = this;
    this.problem = undefined;
    this.wantsLease = this.#placement === "chosen";
    this.#publish();
    // Look for a takeover even if this node cannot own yet, because it would keep the lease from the new owner.
    // Reserved data starts without the store, so an error counts as no answer.
    const stored = this.mayRun ? undefined : await ports.store.read().catch(() => undefined);
    using _paused = await this.follower.pause();
    const reservation = reservationOf(ports.disk);
    if (reservation === undefined) return;
    const { record } = reservation;
    const fence = this.#fenceToOwn();
    if (this.#laterOwner.checkReports(record.epoch)) return;
    if (stored !== undefined && !isStillReserved(stored, record)) return await this.#endExemption();
    if (fence === undefined || (!this.mayRun && await retireIfReset(ports, stored))) return;
    await this.#own(reservedClaim(ports, reservation), fence);
  }

  async #endExemption(): Promise<void> {
    const { disk } = this.ports;
    using _paused = await this.follower.pause();
    if (!(disk.state?.isForced || disk.state?.reservation) || !disk.isIntact()) return;
    this.wantsLease = this.mayRun = false;
    await dropExemption(this.ports);
    await this.#giveLeaseBack();
  }

  #mayOwn(stored: StoredRecord): boolean {
    const { state } = this.ports.disk;
    this.#judgedId = state?.id;
    this.#stored = stored;
    if (state !== undefined && state.role !== "detached" && !this.ports.disk.isIntact()) {
      this.problem = "its folder or the file .copy.here in it was deleted or replaced, or its disk is away";
    } else if (this.#laterOwner.isKnown) this.problem = "another node has taken the data over";
    else if (this.#fullDisk.isHandingOver(stored.record)) this.problem = "its disk is full";
    else if (state === undefined && stored.record === undefined && this.ports.hasCopyElsewhere()) {
      this.problem = "other nodes have copies of its data, of which the store has no record";
    } else {
      const hasCrashed = this.#hasCrashed && state?.role === "owner";
      this.problem = whyNoOwner(stored, this.ports.disk.isIntact() ? state : undefined, hasCrashed);
    }
    return this.problem === undefined && this.#placement === "chosen";
  }

  /**
   * Returns the lease's fencing token if this node is ready to claim the data, or else undefined. A running process of
   * the service has to exit first, unless it was adopted after an agent restart.
   */
  #fenceToOwn(): number | undefined {
    this.#publish();
    const fence = this.wantsLease ? this.ports.fence() : undefined;
    this.mayRun &&= fence !== undefined;
    // After a late renewal of the lease, the node briefly has no fencing token. Getting the same token again proves
    // that no other node had the lease.
    const isResumed = this.mayRun || (this.#isResuming && fence === this.#resumedFence);
    return this.ports.settings() !== undefined && (isResumed || !this.ports.isRunning()) ? fence : undefined;
  }

  /** Acts as the data's owner for as long as this node is chosen to run the service and has the token `fence`. */
  async #own(claimed: Claim, fence: number): Promise<void> {
    const { ports, ports: { disk, clock } } = this;
    const { epoch } = claimed.record;
    const isForced = claimed.revision === undefined;
    await beginLog(ports, claimed);
    const opened = await disk.own(ownerState(ports, claimed, fence), () => this.owner?.nextTicket());
    using capture = opened.capture;
    const owner = this.owner = new Owner(ports, capture, claimed, opened.checksum, this.#batches, () => this.wake());
    try {
      this.#resumedFence = undefined;
      this.#fullDisk.reset();
      const onEnd = ports.onOwner(capture, claimed.record);
      ports.log(`this node owns its data${isForced ? ", without the store" : ""}`);
      this.mayRun = this.#placement === "chosen";
      this.#hasCrashed = false;
      for (;;) {
        if (this.exemption !== undefined && this.#laterOwner.checkReports(epoch)) owner.onLaterEpoch();
        this.#publish();
        const seen = this.#woken.count;
        if (
          !this.mayRun || this.#isClosed || this.#task || owner.isSuperseded || ports.fence() !== fence ||
          owner.needsRestart || !disk.isIntact()
        ) break;
        if (this.#fullDisk.beginsHandOver(owner.record)) {
          this.problem = "its disk is full";
          ports.log("this node's disk is full, so another node takes over");
          break;
        }
        if (isForced && await ports.store.read().then(() => true, () => false)) break;
        await clock.wait(STEP_MS, this.#woken, seen);
      }
      await (this.#isClosed ? onEnd() : this.#release(owner, onEnd));
    } finally {
      owner.close();
      if (owner.isSuperseded) this.#laterOwner.note(epoch);
      this.owner = undefined;
      this.mayRun = false;
      this.wake();
    }
  }

  async #release(owner: Owner, onEnd: () => Promise<void>): Promise<void> {
    this.mayRun = false;
    this.#publish();
    while (this.ports.isRunning()) await this.ports.clock.wait(PROCESS_POLL_MS, this.#woken, this.#woken.count);
    const isSynced = await release(owner, onEnd);
    if (isSynced && this.#task === undefined) await owner.markReleased();
  }

  async #giveLeaseBack(): Promise<void> {
    this.wantsLease = this.mayRun = false;
    this.#publish();
    while (!this.ports.isLeaseIdle()) await this.ports.clock.wait(PROCESS_POLL_MS, this.#woken, this.#woken.count);
  }

  #withoutOwner(work: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#task !== undefined) throw new CellError("ABORTED", "another command is changing its data");
      this.#task = () => work().then(resolve, reject);
      this.wake();
    });
  }

  async #runTask(task: () => Promise<void>): Promise<void> {
    using _paused = await this.follower.pause();
    await task();
    this.#task = undefined;
  }

  async #until(holds: () => boolean, timeoutMs: number): Promise<void> {
    const { clock } = this.ports;
    for (const untilMs = clock.steadyMs() + timeoutMs; !holds() && clock.steadyMs() < untilMs;) {
      await clock.wait(untilMs - clock.steadyMs(), this.#stepped, this.#stepped.count);
    }
  }

  #publish(): void {
    this.#stepped.notify();
    this.ports.onChange();
  }
}
