import { alignedDelayMs, CellError, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import { dataPolicy } from "../../package/data_policy/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import { type Capture, REST_REVIEW_MS } from "../capture/mod.ts";
import type { FileTable } from "../changes/mod.ts";
import { CopyLink, type LinkOwner, SLOW_MS, SYNC_MS_MAX } from "./copy_link.ts";
import { nextInSync } from "./in_sync_set.ts";
import { type Claim, isIrreplaceable, isReserved, isSame, needsOwnSync, type OwnerRecord } from "./owner_record.ts";
import type { RecordStore, ReplicaPorts } from "./ports.ts";
import { followersProgress, PROGRESS_MS } from "./progress.ts";
import type { RecentBatches } from "./recent_batches.ts";
import { withLog } from "./recorded_spans.ts";
import { ReservationWriter } from "./reservation_writer.ts";
import { BatchCounters } from "./sent_log.ts";
import { SilentCopies } from "./silent_copies.ts";
import { SyncDeferral } from "./sync_deferral.ts";
import { UnprotectedMark } from "./unprotected_mark.ts";

const REVIEW_MS = 500 * MS;
/** How long a worker may take to accept a deadline when a reservation ends. */
const DEADLINE_WAIT_MS = 10 * SECOND;

interface Waiter {
  readonly ticket: number;
  readonly untilMs: number;
  resolve(): void;
  reject(error: CellError): void;
}

/** The owner of a service's data for one epoch. It confirms writes, and keeps the in-sync set. */
export class Owner implements LinkOwner {
  /**
   * The number of the latest sync request (ticket). It starts at 1, because the folder may have writes that no copy
   * has.
   */
  ticket = 1;
  /** Whether another node owns the data by now. */
  isSuperseded = false;
  readonly links = new Map<string, CopyLink>();
  readonly header: LinkOwner["header"];
  readonly silentCopies: SilentCopies;
  readonly counters: BatchCounters;
  record: OwnerRecord;
  #revision: number;
  /** Undefined after a `cell data takeover` during which the Raft store was unavailable. */
  readonly #store: RecordStore | undefined;
  /**
   * The ownership records that may be in the store: `record`, and each later one whose write has an unknown outcome. A
   * write is confirmed only when the in-sync copies of all of them have it.
   */
  #possible: OwnerRecord[];
  /** For each copy's id, the number of the last sync request (ticket) that is durable on that copy. */
  readonly #synced = new Map<string, number>();
  #confirmed = 0;
  #waiters: Waiter[] = [];
  #isSyncingOwn = false;
  #ownError: string | undefined;
  #isClosed = false;
  #reviewing: Promise<void> | undefined;
  readonly #reservation: ReservationWriter;
  /** When the disk lost its reservation, until the worker has a deadline. */
  #droppedAtMs = Infinity;
  #progressDueAtMs: number;
  readonly #progressed = new Notifier();
  readonly #woken = new Notifier();
  readonly #mark: UnprotectedMark;
  readonly #deferral: SyncDeferral;
  /** The value of `ticket` at the last review. */
  #reviewedTicket = 0;

  /** The disk must already have the state of `ownerState`. For `startChecksum`, see `SessionHeader`. */
  constructor(
    readonly ports: ReplicaPorts,
    readonly capture: Capture,
    { record, revision }: Claim,
    startChecksum: string,
    readonly recentBatches: RecentBatches,
    private readonly onSuperseded: () => void,
  ) {
    const { dataId, history, epoch, fence } = ports.disk.state!;
    this.header = { dataId, history, epoch, fence, startChecksum, failovers: record.failovers };
    this.record = record;
    this.#revision = revision ?? 0;
    this.#store = revision === undefined ? undefined : ports.store;
    this.#reservation = new ReservationWriter(ports, record.store, () => this.onLaterEpoch());
    this.silentCopies = new SilentCopies(this, this.#reservation);
    this.counters = new BatchCounters(ports, capture, record);
    recentBatches.beginEpoch(epoch);
    this.#possible = [record];
    this.#progressDueAtMs = ports.clock.steadyMs() + PROGRESS_MS;
    this.#mark = new UnprotectedMark(capture, record.hasUnprotected, () => this.nextTicket());
    this.#deferral = new SyncDeferral(ports, capture);
    void this.#run();
  }

  /** See `SyncDeferral.hasLostSync`. */
  get hasLostSync(): boolean {
    return this.#deferral.hasLostSync;
  }

  /** Whether the worker has to end: this owner `hasLostSync`, or the reservation can end only with another worker. */
  get needsRestart(): boolean {
    const { clock, leaseState } = this.ports;
    if (this.hasLostSync) return true;
    return clock.steadyMs() - this.#droppedAtMs > DEADLINE_WAIT_MS && leaseState() === "held";
  }

  /** Whether a command sends reserved data to another node, and the copies and the store are ready for that. */
  get mayHandOver(): boolean {
    const { ports, record } = this;
    const successor = ports.successor();
    const ready = record.inSync.filter(({ node }) => !this.links.get(node)?.isSilent);
    const { minCopies } = dataPolicy(ports.settings()!, record);
    return ready.some(({ node }) => node === successor) && ready.length >= minCopies && ports.leaseState() !== "none";
  }

  /**
   * Returns how long a loop that watches this owner may wait on `woken`. That is `usualMs`, unless the only node of a
   * cluster has nothing to do for a folder at rest. The rest's end then notifies `woken`.
   */
  pauseMs(usualMs: number, woken: Notifier): number {
    const { capture: { rest }, ports } = this;
    if (rest === undefined || this.links.size > 0 || !ports.isOnlyMember()) return usualMs;
    const isPending = this.#waiters.length > 0 || this.#possible.length > 1 || this.#ownError !== undefined;
    if (isPending || !this.#reservation.current?.isAlone || !this.#reservation.isPublished) return usualMs;
    rest.notifyAtEnd(woken);
    return REST_REVIEW_MS;
  }

  /**
   * Resolves when every write from before this call is confirmed. Throws FAILED_PRECONDITION after `timeoutMs`, or
   * later if a long batch is still being read or sent.
   */
  sync(timeoutMs: number = SYNC_MS_MAX): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(notOwner());
      this.capture.wake();
      this.#waiters.push({
        ticket: this.nextTicket(),
        untilMs: this.ports.clock.steadyMs() + timeoutMs,
        resolve,
        reject,
      });
    });
  }

  /** Returns what the followers that are in sync have of the confirmed writes. */
  coverage(): WriteCoverage {
    const followers = [...this.links.values()].filter(({ id = "" }) => this.isInSync(id));
    const uncovered = followers.find(({ lacking }) => lacking.length > 0)?.lacking[0];
    return { hasFollowers: followers.length > 0, uncovered: uncovered ?? null };
  }

  /** Why calls fail although enough copies are in sync; undefined if they do not. */
  get uncopiedReason(): string | undefined {
    const { uncovered } = this.coverage();
    if (uncovered !== null) return `${JSON.stringify(uncovered.path)} cannot be copied: ${uncovered.reason}`;
    return this.links.values().find(({ id = "", readError }) => readError !== undefined && this.isInSync(id))
      ?.readError;
  }

  /** Starts sending the folder's changes to the copies, and returns the number (ticket) of this sync request. */
  nextTicket(): number {
    this.ticket++;
    for (const link of this.links.values()) link.wake();
    void this.#syncOwn();
    return this.ticket;
  }

  isInSync(id: string): boolean {
    return this.record.inSync.some((copy) => copy.id === id);
  }

  onSynced(id: string, ticket: number): void {
    if (!this.#synced.has(id) || this.#lacksMark()) this.#woken.notify();
    this.#synced.set(id, ticket);
    this.#progressed.notify();
    this.#confirm();
  }

  async beforeChanges(): Promise<void> {
    // The batch may truncate a log whose entries have gone to an unprotected file, so no failover may follow it.
    while (!this.#isClosed && this.#lacksMark()) {
      this.#woken.notify();
      await this.ports.clock.wait(REVIEW_MS, this.#progressed, this.#progressed.count);
    }
    if (!this.#isClosed) await this.#reservation.saveCopied(undefined);
  }

  onLaterEpoch(): void {
    this.isSuperseded = true;
    this.onSuperseded();
  }

  /** Stops confirming writes. Returns the folder's block hashes if some follower is fully up to date. */
  close(): FileTable | undefined {
    this.#isClosed = true;
    this.#deferral.close();
    this.#woken.notify();
    for (const waiter of this.#waiters.splice(0)) waiter.reject(notOwner());
    const table = this.links.values().find((link) => link.table)?.table?.clone();
    for (const link of this.links.values()) link.close();
    this.silentCopies.close();
    return table;
  }

  /**
   * Records in the Raft store that this owner has stopped and all copies are complete. Reserved data stays reserved
   * unless `mayHandOver`. Call it after `close`. Throws if the store does not answer.
   */
  async markReleased(): Promise<void> {
    await this.#reviewing;
    if (isReserved(this.record) && !(this.mayHandOver && await this.#dropReservation())) return;
    const unreserved = isReserved(this.record) &&
      { hasUnprotected: this.#needsMark(this.record), reservedEpoch: undefined };
    const released: OwnerRecord = {
      ...this.record,
      ...unreserved,
      store: this.#reservation.storeId,
      phase: "released",
      progress: followersProgress(this.record, [...this.links.values()]),
      sent: this.#nextSent(),
    };
    if (this.#store === undefined || await this.#store.swap(this.#revision, released) !== undefined) return;
    if (await this.#readRevision()) await this.#store.swap(this.#revision, released);
  }

  /** Returns the `progress` for the next record. It changes only after a batch, and at most once in `PROGRESS_MS`. */
  async #nextProgress(): Promise<OwnerRecord["progress"]> {
    const { record } = this;
    const nowMs = this.ports.clock.steadyMs();
    if (nowMs < this.#progressDueAtMs || record.inSync.length < 2 || this.#possible.length > 1) return record.progress;
    const progress = followersProgress(record, [...this.links.values()]);
    if (record.inSync.every(({ id }) => isSame(progress?.[id], record.progress?.[id]))) return record.progress;
    this.#progressDueAtMs = nowMs + PROGRESS_MS;
    const { ticket, ports: { disk } } = this;
    if (this.#isClosed || !disk.isIntact()) return record.progress;
    try {
      await disk.save({ ...disk.state!, ticket, progress });
    } catch {
      // Keep the owner's old entry, because a full disk must not block a change of the in-sync set.
      return progress;
    }
    return { ...progress, [record.owner]: { epoch: record.epoch, counter: ticket } };
  }

  #nextSent(): OwnerRecord["sent"] {
    return withLog(this.record.sent ?? [], this.ports.disk.sent.spans, this.counters.outlook);
  }

  /** Whether a record with these copies has to forbid a failover, because its followers may lack unprotected files. */
  #needsMark({ inSync }: Pick<OwnerRecord, "inSync">): boolean {
    const followers = inSync.filter(({ id }) => id !== this.record.owner);
    return this.#mark.isNeeded(Math.min(...followers.map(({ id }) => this.#synced.get(id) ?? 0)));
  }

  /** Whether the store may still allow a failover that would lose unprotected files. */
  #lacksMark(): boolean {
    return this.#possible.some((record) => !record.hasUnprotected && this.#needsMark(record));
  }

  async #run(): Promise<void> {
    const { clock } = this.ports;
    while (!this.#isClosed) {
      const seen = this.#woken.count;
      // Ignore an unreachable store: the next review retries, and the lease's renewal reports the outage.
      this.#reviewing ??= this.#review().catch(() => {}).finally(() => this.#reviewing = undefined);
      this.#reservation.publishIfDue();
      void this.silentCopies.review();
      if (this.links.size > 0 && this.links.values().every(({ isSilent }) => isSilent)) void this.counters.trimLog();
      // A handover checks and syncs all files. Begin with that while the program still answers.
      const isMoving = this.ports.successor() !== undefined;
      if (isMoving) this.capture.expectProgramEnd();
      void this.#syncOwn(isMoving);
      this.#confirm();
      this.#failOverdue();
      await clock.wait(this.pauseMs(alignedDelayMs(REVIEW_MS, clock.steadyMs()), this.#woken), this.#woken, seen);
    }
  }

  #confirm(): void {
    if (this.#waiters.length === 0 || this.isSuperseded) return;
    const settings = this.ports.settings()!;
    if (this.#possible.some((record) => record.inSync.length < dataPolicy(settings, record).minCopies)) return;
    if (this.#lacksMark()) return;
    const confirmed = Math.min(...this.#possible.map((record) => this.#syncedOn(record)));
    this.#confirmed = Math.max(this.#confirmed, confirmed);
    while (this.#waiters.length > 0 && this.#waiters[0]!.ticket <= confirmed) this.#waiters.shift()!.resolve();
  }

  /** Returns the number of the last sync request (ticket) that is durable on all in-sync copies of `record`. */
  #syncedOn(record: OwnerRecord): number {
    const needed = record.inSync.filter(({ id }) => id !== record.owner || needsOwnSync(record));
    return Math.min(...needed.map(({ id }) => this.#synced.get(id) ?? 0));
  }

  #linksBehind(ticket: number): CopyLink[] {
    return [...this.links.values()].filter(({ id = "" }) => (this.#synced.get(id) ?? 0) < ticket);
  }

  /**
   * Whether an in-sync copy has not yet confirmed the sync request `ticket` only because a long batch is still being
   * read or sent.
   */
  #isOnItsWay(ticket: number): boolean {
    return this.#linksBehind(ticket).some(({ id = "", isProgressing }) => isProgressing && this.isInSync(id));
  }

  #failOverdue(): void {
    const { overdue = [], waiting = [] } = Object.groupBy(
      this.#waiters,
      ({ untilMs, ticket }) =>
        untilMs <= this.ports.clock.steadyMs() && !this.#isOnItsWay(ticket) ? "overdue" : "waiting",
    );
    this.#waiters = waiting;
    for (const { ticket, reject } of overdue) {
      reject(new CellError("FAILED_PRECONDITION", this.#ownError ?? this.#whyUnconfirmed(ticket)));
    }
  }

  #whyUnconfirmed(ticket: number): string {
    const { ports } = this;
    const behind = this.#linksBehind(ticket);
    if (behind.length === 0) return "too few copies are in sync";
    const readError = behind.find((link) => link.readError !== undefined)?.readError;
    if (readError !== undefined) return readError;
    return behind.some((link) => link.isReadStalled)
      ? `reading the data folder on ${ports.nodeName(ports.nodeId())} makes no progress`
      : `it has not reached ${behind.map(({ node }) => ports.nodeName(node)).join(", ")}`;
  }

  async #syncOwn(isMoving = false): Promise<void> {
    if (this.#isSyncingOwn) return;
    this.#isSyncingOwn = true;
    try {
      const { owner } = this.record;
      const isNeeded = (): boolean => isMoving || this.#possible.some(needsOwnSync);
      while (!this.#isClosed && isNeeded() && (this.#synced.get(owner) ?? 0) < this.ticket) {
        const { ticket } = this;
        isMoving = false;
        await this.#deferral.sync();
        this.#ownError = undefined;
        this.onSynced(owner, ticket);
      }
    } catch (error) {
      this.#ownError = toCellError(error).message;
    } finally {
      this.#isSyncingOwn = false;
    }
  }

  async #review(): Promise<void> {
    const { ports, record } = this;
    const settings = ports.settings()!;
    const inSyncNodes = record.inSync.flatMap(({ id, node }) => id === record.owner ? [] : [node]);
    const wanted = ports.wantedNodes(settings.copies, [
      ...new Set([ports.nodeId(), ...inSyncNodes, ...this.links.keys()]),
    ]);
    const followers = [...wanted, ...inSyncNodes].filter((node) => node !== ports.nodeId());
    const policy = dataPolicy(settings, record);
    const isAlone = followers.length === 0 && policy.minCopies === 1;
    // A worker that is alone confirms writes by itself. That has to end before a follower's first batch is read.
    if (this.#reservation.current?.isAlone && !isAlone) await this.#reservation.save(record, false);
    if (this.#isClosed || this.isSuperseded) return;
    this.#linkTo(followers);
    // Batches wait for the mark, so the mark must not wait for a new copy to catch up.
    const inSync = this.#lacksMark() ? record.inSync : nextInSync(record, [...this.links.values()], wanted, policy);
    // A reservation lasts until a second copy has caught up, which may take long.
    const isOnlyCopy = inSync.length === 1 && (isReserved(record) || followers.length === 0);
    const reserves = this.#store !== undefined && ports.policy(settings, { isOnlyCopy }).reservedFor !== undefined;
    if (isReserved(record) && !reserves && !(await this.#dropReservation() && ports.leaseState() === "enforced")) {
      return;
    }
    this.#droppedAtMs = Infinity;
    // Other changes leave the spans alone, so that restarts do not evict those that an absent follower needs.
    const isTurn = !isSame(inSync, record.inSync) || reserves !== isReserved(record);
    const next: OwnerRecord = {
      ...record,
      store: this.#reservation.storeId,
      inSync,
      waiver: settings.copies === 1
        ? "new"
        : inSync.length >= Math.max(2, dataPolicy(settings).minCopies)
        ? null
        : record.waiver,
      isComplete: inSync.length >= settings.copies,
      hasUnprotected: this.#needsMark({ inSync }) || reserves,
      reservedEpoch: reserves ? record.epoch : undefined,
      progress: reserves ? undefined : await this.#nextProgress(),
      sent: isTurn ? this.#nextSent() : record.sent,
    };
    await this.#reviewDeferral(next);
    // After a power cut, such a record would count on a torn disk.
    if (ports.disk.state?.mayBeTorn && needsOwnSync(next)) return;
    if (!this.isSuperseded && (this.#possible.length > 1 || !isSame(next, record))) await this.#change(next);
    const isRecorded = this.#possible.length === 1 && isReserved(this.record);
    if (reserves && isRecorded && !this.#isClosed) await this.#reservation.save(this.record, isAlone);
  }

  /** Lets the worker put off its syncs only while no record needs this disk, now or after the change to `next`. */
  async #reviewDeferral(next: OwnerRecord): Promise<void> {
    // Only a worker that writes asks, so an idle owner need not look.
    if (this.#reviewedTicket === this.ticket && !this.ports.disk.state?.mayBeTorn) return;
    this.#reviewedTicket = this.ticket;
    const followers = [...this.links.values()].filter(({ id = "", lagMs }) => this.isInSync(id) && lagMs < SLOW_MS);
    await this.#deferral.review(followers.length >= 2 && ![...this.#possible, next].some(needsOwnSync));
  }

  /** Removes the reservation from the disk once this node has the lease. Returns whether it is gone. */
  async #dropReservation(): Promise<boolean> {
    const { clock, disk, leaseState } = this.ports;
    if (this.#reservation.current === undefined) return true;
    const revision = leaseState() === "none" ? undefined : await this.#reservation.publish();
    // A closed owner must not store its role while `CopyDisk.release` changes it.
    if (revision === undefined || (this.#isClosed && disk.state!.role === "owner")) return false;
    this.#revision = revision;
    await this.#reservation.drop();
    this.#droppedAtMs = clock.steadyMs();
    return true;
  }

  #linkTo(nodes: readonly string[]): void {
    for (const [node, link] of this.links) {
      if (nodes.includes(node)) link.wake();
      else (link.close(), this.links.delete(node));
    }
    for (const node of nodes) if (!this.links.has(node)) this.links.set(node, new CopyLink(node, this));
  }

  /**
   * Changes the ownership record to `next`. From now on writes also wait for the in-sync copies of `next`. Once those
   * have all earlier writes, the record is stored.
   */
  async #change(next: OwnerRecord): Promise<void> {
    const { clock, disk, log, nodeName } = this.ports;
    const before = this.#possible;
    this.#possible = before.some((record) => isSame(record, next)) ? before : [...before, next];
    void this.#syncOwn();
    // Followers also seem silent to an owner that receives nothing. Its record would forbid the failover that it needs.
    if (this.#dropsLastFollower(next)) await this.#store!.read();
    for (const untilMs = clock.steadyMs() + SLOW_MS; !this.#hasAllWrites(next) && clock.steadyMs() < untilMs;) {
      await clock.wait(untilMs - clock.steadyMs(), this.#progressed, this.#progressed.count);
    }
    if (!this.#hasAllWrites(next) || this.#isClosed || !disk.isIntact()) return void (this.#possible = before);
    const revision = await this.#commit(next);
    if (revision === undefined) {
      if (!await this.#readRevision()) this.onLaterEpoch();
      return;
    }
    if (!isSame(next.inSync, this.record.inSync)) {
      log(`the copies in sync are on ${next.inSync.map(({ node }) => nodeName(node)).sort().join(", ")}`);
    }
    this.record = next;
    this.#revision = revision;
    this.#possible = [next];
    for (const link of this.links.values()) link.wake();
    this.#progressed.notify();
    this.#confirm();
  }

  /** Stores a record: on the disk while that has a reservation, and otherwise in the store. Returns like `swap`. */
  async #commit(next: OwnerRecord): Promise<number | undefined> {
    const { disk } = this.ports;
    const { current } = this.#reservation;
    if (current !== undefined) {
      await this.#reservation.save(next, current.isAlone);
      return this.#revision;
    }
    await disk.save({ ...disk.state!, isIrreplaceable: isIrreplaceable(next) });
    if (this.#store === undefined) return 0;
    if (!this.#dropsLastFollower(next)) return await this.#store.swap(this.#revision, next);
    // The id keeps a late withdrawal from undoing a later attempt, after which this owner has answered alone.
    const proposed = { ...next, attempt: this.ports.randomId() };
    try {
      return await this.#store.swap(this.#revision, proposed);
    } catch (error) {
      // Writes still wait for the followers, so they may take over. Only this owner knows that.
      await this.#store.replace(proposed, this.record);
      throw error;
    }
  }

  /** Whether `next` goes to the store, and leaves no follower there that could take over. */
  #dropsLastFollower(next: OwnerRecord): boolean {
    const isInStore = this.#store !== undefined && this.#reservation.current === undefined;
    return isInStore && this.record.inSync.length > 1 && next.inSync.length === 1;
  }

  /**
   * Whether the copies that the ownership record `next` newly relies on have all confirmed writes, including those of
   * earlier epochs.
   */
  #hasAllWrites(next: OwnerRecord): boolean {
    const added = next.inSync.filter(({ id }) => id === next.owner ? needsOwnSync(next) : !this.isInSync(id));
    return added.every(({ id }) => (this.#synced.get(id) ?? 0) >= Math.max(1, this.#confirmed));
  }

  /**
   * Rereads the record after a failed swap. Either another node has taken over, or an earlier unanswered swap did
   * succeed. Returns whether the record is still this owner's.
   */
  async #readRevision(): Promise<boolean> {
    const { record, revision, store } = await this.#store!.read();
    const isOwn = store === this.#reservation.storeId && record?.epoch === this.record.epoch;
    if (isOwn) this.#revision = revision;
    return isOwn;
  }
}

/** The error for a write on a node that does not own the data. */
export function notOwner(): CellError {
  return new CellError("FAILED_PRECONDITION", "this node no longer owns the data");
}
