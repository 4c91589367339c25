import { alignedDelayMs, CellError, MINUTE, MS, Notifier, toCellError } from "../../base/mod.ts";
import type { Capture } from "../capture/mod.ts";
import type { FileTable } from "../changes/mod.ts";
import { CopyLink, type LinkOwner, SLOW_MS, SYNC_MS_MAX } from "./copy_link.ts";
import { nextInSync } from "./in_sync_set.ts";
import { isIrreplaceable, minCopiesOf, needsOwnSync, type OwnerRecord } from "./owner_record.ts";
import type { RecordStore, ReplicaPorts } from "./ports.ts";

const REVIEW_MS = 500 * MS;
/**
 * For how long a new owner keeps the previous owner's flag that some files cannot be replicated. The new owner needs
 * time to find that the program keeps a file open.
 */
const UNPROTECTED_KEPT_MS = 2 * MINUTE;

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
  readonly #progressed = new Notifier();
  readonly #woken = new Notifier();
  readonly #beganAtMs: number;

  /** `store` is undefined after a `cell data takeover` during which the Raft store was unavailable. */
  constructor(
    readonly ports: ReplicaPorts,
    readonly capture: Capture,
    readonly header: LinkOwner["header"],
    private readonly store: RecordStore | undefined,
    public record: OwnerRecord,
    private revision: number,
  ) {
    this.#possible = [record];
    this.#beganAtMs = ports.clock.steadyMs();
    void this.#run();
  }

  /**
   * Resolves when every write from before this call is confirmed. Throws FAILED_PRECONDITION after `timeoutMs`, or
   * later if a copy is still receiving a large batch.
   */
  sync(timeoutMs: number = SYNC_MS_MAX): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(notOwner());
      this.#waiters.push({
        ticket: this.nextTicket(),
        untilMs: this.ports.clock.steadyMs() + timeoutMs,
        resolve,
        reject,
      });
    });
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
    if (!this.#synced.has(id)) this.#woken.notify();
    this.#synced.set(id, ticket);
    this.#progressed.notify();
    this.#confirm();
  }

  onLaterEpoch(): void {
    this.isSuperseded = true;
  }

  /** Stops confirming writes. Returns the folder's block hashes if some follower is fully up to date. */
  close(): FileTable | undefined {
    this.#isClosed = true;
    this.#woken.notify();
    for (const waiter of this.#waiters.splice(0)) waiter.reject(notOwner());
    const table = this.links.values().find((link) => link.table)?.table?.clone();
    for (const link of this.links.values()) link.close();
    return table;
  }

  /**
   * Records in the Raft store that this owner has stopped and all copies are complete. Call it after `close`. Throws if
   * the store does not answer.
   */
  async markReleased(): Promise<void> {
    await this.#reviewing;
    await this.store?.swap(this.revision, { ...this.record, phase: "released" });
  }

  async #run(): Promise<void> {
    const { clock } = this.ports;
    while (!this.#isClosed) {
      const seen = this.#woken.count;
      // Ignore an unreachable store: the next review retries, and the lease's renewal reports the outage.
      this.#reviewing ??= this.#review().catch(() => {}).finally(() => this.#reviewing = undefined);
      void this.#syncOwn();
      this.#confirm();
      this.#failOverdue();
      await clock.wait(alignedDelayMs(REVIEW_MS, clock.steadyMs()), this.#woken, seen);
    }
  }

  #confirm(): void {
    if (this.#waiters.length === 0 || this.isSuperseded) return;
    const settings = this.ports.settings()!;
    if (this.#possible.some((record) => record.inSync.length < minCopiesOf(record, settings))) return;
    // If some files cannot be replicated, confirm no write until the store's record has `hasUnprotected`, which forbids
    // a failover.
    if (this.capture.unprotected.length > 0 && !this.#possible.every(({ hasUnprotected }) => hasUnprotected)) return;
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
   * Whether an in-sync copy has not yet confirmed the sync request `ticket` only because it is still receiving a large
   * batch.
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
      const behind = this.#linksBehind(ticket);
      const why = this.#ownError ??
        (behind.length === 0
          ? "too few copies are in sync"
          : `it has not reached ${behind.map(({ node }) => this.ports.nodeName(node)).join(", ")}`);
      reject(new CellError("FAILED_PRECONDITION", why));
    }
  }

  async #syncOwn(): Promise<void> {
    if (this.#isSyncingOwn) return;
    this.#isSyncingOwn = true;
    try {
      const { owner } = this.record;
      while (!this.#isClosed && this.#possible.some(needsOwnSync) && (this.#synced.get(owner) ?? 0) < this.ticket) {
        const { ticket } = this;
        await this.capture.syncToDisk();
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
    this.#linkTo([...wanted, ...inSyncNodes].filter((node) => node !== ports.nodeId()));
    const inSync = nextInSync(record, [...this.links.values()], wanted, minCopiesOf(record, settings));
    const isYoung = ports.clock.steadyMs() - this.#beganAtMs < UNPROTECTED_KEPT_MS;
    const next: OwnerRecord = {
      ...record,
      inSync,
      waiver: settings.copies === 1
        ? "new"
        : inSync.length >= Math.max(2, settings.minCopies ?? 0)
        ? null
        : record.waiver,
      isComplete: inSync.length >= settings.copies,
      hasUnprotected: this.capture.unprotected.length > 0 || (record.hasUnprotected && isYoung),
    };
    if (!this.isSuperseded && (this.#possible.length > 1 || !isSame(next, record))) await this.#change(next);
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
   * have all earlier writes, the store is updated.
   */
  async #change(next: OwnerRecord): Promise<void> {
    const { clock, disk, log, nodeName } = this.ports;
    const before = this.#possible;
    this.#possible = before.some((record) => isSame(record, next)) ? before : [...before, next];
    void this.#syncOwn();
    for (const untilMs = clock.steadyMs() + SLOW_MS; !this.#hasAllWrites(next) && clock.steadyMs() < untilMs;) {
      await clock.wait(untilMs - clock.steadyMs(), this.#progressed, this.#progressed.count);
    }
    if (!this.#hasAllWrites(next) || this.#isClosed || !disk.isIntact()) return void (this.#possible = before);
    await disk.save({ ...disk.state!, isIrreplaceable: isIrreplaceable(next) });
    const revision = this.store === undefined ? 0 : await this.store.swap(this.revision, next);
    if (revision === undefined) return await this.#readRevision();
    if (!isSame(next.inSync, this.record.inSync)) {
      log(`the copies in sync are on ${next.inSync.map(({ node }) => nodeName(node)).sort().join(", ")}`);
    }
    [this.record, this.revision, this.#possible] = [next, revision, [next]];
    for (const link of this.links.values()) link.wake();
    this.#confirm();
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
   * succeed.
   */
  async #readRevision(): Promise<void> {
    const { record, revision, store } = await this.store!.read();
    if (store === this.record.store && record?.epoch === this.record.epoch) this.revision = revision;
    else this.isSuperseded = true;
  }
}

function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** The error for a write on a node that does not own the data. */
export function notOwner(): CellError {
  return new CellError("FAILED_PRECONDITION", "this node no longer owns the data");
}
