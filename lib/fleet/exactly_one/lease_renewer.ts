import { alignedDelayMs, LEASE_MS, leaseTiming, MS, SECOND, toCellError } from "../../base/mod.ts";
import { ENDLESS_MS, NO_LEASE, type Permit } from "../../host/home/mod.ts";
import { OWNER_SHARE } from "../../store/kv/mod.ts";
import type { Exemption, LeaseState } from "../core/mod.ts";

export { LEASE_MS };
/** The longest permit. A permit lasts `OWNER_SHARE` of its lease, counted from when the renewal was requested. */
export const PERMIT_MS = OWNER_SHARE * LEASE_MS;
/** The timeout for a request to the store. */
export const REQUEST_MS_MAX = 2 * SECOND;
/** The interval for polling a key that another node owns, and the delay after a failed request. */
const RETRY_MS = 250 * MS;
/** The interval between checks of whether the worker has exited. */
const VACATE_MS = 50 * MS;

/** The key in the Raft store that records which node may run an `exactly-one` service. */
export interface OwnerKey {
  /** The id of the lease that the key is attached to. The key is deleted when the lease ends. */
  readonly lease: number;
  /** The fencing token: the store revision at which the key was created. */
  readonly fence: number;
  /** The name of the node. */
  readonly owner: string;
}

/**
 * A request to the Raft store about the key that records an `exactly-one` service's owner.
 *
 * - "look" reads the key.
 * - "claim" gets a new lease, and creates the key with it unless the key exists.
 * - "grant" gets a new lease, and leaves the key alone.
 * - "renew" keeps the lease alive, then reads the key. If this node's key with the fence `keyFence` is attached to another
 *   lease, it moves the key to this one, unless the key has changed since that read.
 * - "revoke" ends the lease if the key is attached to it.
 */
export type StoreRequest =
  | { readonly kind: "look" }
  | { readonly kind: "claim" | "grant"; readonly leaseMs: number }
  | { readonly kind: "renew"; readonly lease: number; readonly keyFence: number }
  | { readonly kind: "revoke"; readonly lease: number };

/** A lease that the store has created or renewed, and the time for which it did so. */
export interface GrantedLease {
  readonly lease: number;
  readonly leaseMs: number;
}

/**
 * The store's reply to a `StoreRequest`: the owner key, and the lease that was created or renewed; or the reason for a
 * failure.
 */
export type StoreReply =
  | { readonly key: OwnerKey | undefined; readonly granted?: GrantedLease | undefined }
  | { readonly failure: string };

/** Storage for the permit that tells a worker how long it may run. */
export interface PermitSlot {
  /** Stores the permit. Throws if it cannot ensure that the worker sees it. */
  write(permit: Permit): void;
  /** Whether no worker relies on a permit without a deadline. */
  isBounded(): boolean;
  /** Whether a worker runs that adapts its times to a shorter lease. */
  mayShorten(): boolean;
  /** See `PermitFile.setSoleCopy`. */
  setSoleCopy(fence: number | undefined): void;
  /** Withdraws the permit if no worker runs, so that none can begin; returns whether it did. */
  vacate(): boolean;
  /** Deletes the permit after the lease has been released. */
  clear(): void;
}

/**
 * Acquires, renews and releases one service's lease for this node: a state machine without I/O. The driver calls `next`
 * at `nextAtMs` and after every change, sends the request that it returns, and always calls `onReply`. All times are of
 * one clock that counts sleep.
 */
export class LeaseRenewer {
  /** Whether the cluster's placement has chosen this node to run the service. */
  isWanted = false;
  /** Whether the worker may never end, because its disk hangs. The driver sets it before each `next`. */
  isWorkerStuck = false;
  /** The length that the lease should have; undefined to keep it. The driver sets it before each `next`. */
  askedMs: number | undefined;
  /** Why the last request has failed; undefined if it has not. */
  failure: string | undefined;
  /** The node that owned the key at the last read; undefined if the key was free or had this renewer's lease. */
  otherOwner: string | undefined;
  #permit: Permit | undefined;
  #exemption: Exemption | undefined;
  /** The `isAlone` of the last permit that this renewer wrote. */
  #wasAlone: boolean | undefined;
  /** The deadline that the last renewal allows. */
  #leasedUntilMs = 0;
  /** The id of a lease that no worker uses any more and that must be revoked. */
  #spent: number | undefined;
  /** The length of the lease that the next request gets in exchange for the permit's. */
  #exchangeMs: number | undefined;
  /** The fence of the key, which an exempt worker's may precede. */
  #keyFence: number | undefined;
  /** When the first renewal was due that the store has not answered yet. */
  #renewalDueAtMs = Infinity;
  #isFree = false;
  #sent: { readonly request: StoreRequest; readonly atMs: number } | undefined;
  #dueAtMs = 0;
  #renewFromMs = -Infinity;
  #vacateAtMs = 0;

  /** `inherited` is the permit that the previous agent left in the slot. */
  constructor(private readonly slot: PermitSlot, inherited?: Permit) {
    if (inherited?.untilMs === 0) this.#spent = inherited.lease;
    else this.#permit = inherited;
    if (inherited?.untilMs === ENDLESS_MS) this.#exemption = { fence: inherited.fence, isAlone: false };
  }

  get isExempt(): boolean {
    return this.#exemption !== undefined;
  }

  /** Whether the renewer is finished: the lease is not wanted, owned or being released, and no request is in flight. */
  get isOver(): boolean {
    return !this.isWanted && this.#permit === undefined && this.#spent === undefined && this.#sent === undefined;
  }

  /** Whether this node has had the lease, and has not learned of its end. Its permit may have expired. */
  get hasPermit(): boolean {
    return this.#permit !== undefined;
  }

  /** Whether the lease has yet to get the greater length that is asked for. */
  get isLengthening(): boolean {
    return this.#permit !== undefined && !this.isExempt && this.#leaseMs < (this.askedMs ?? 0);
  }

  /** The length by which the permit is timed; without a permit, the length to ask for. */
  get #leaseMs(): number {
    return (this.#permit === undefined ? this.askedMs : this.#permit.leaseMs) ?? LEASE_MS;
  }

  get #drainMs(): number {
    return leaseTiming(this.#leaseMs).drainBeforeMs;
  }

  /** Whether the store is not asked, as if it were silent. A lease that is given up is still revoked. */
  get #isLapsing(): boolean {
    return this.#exemption?.letsLapse === true && this.isWanted && this.#permit !== undefined &&
      this.#spent === undefined;
  }

  /** Whether the renewal that `renewEarly` asked for is still outstanding. */
  get owesRenewal(): boolean {
    return this.#permit !== undefined && this.#permit.untilMs < this.#renewFromMs + OWNER_SHARE * this.#leaseMs;
  }

  /** Makes a renewal due at once, or after the reply to a request that is in flight. */
  renewEarly(nowMs: number): void {
    this.#renewFromMs = this.#dueAtMs = nowMs;
  }

  /**
   * Begins, changes or ends an exemption. Writes the permit at once, and returns whether `next` is due. A worker whose
   * exemption ends without a lease only has the time to drain.
   */
  exempt(exemption: Exemption | undefined, nowMs: number): boolean {
    const before = this.#permit;
    const wasLapsing = this.#isLapsing;
    this.#exemption = exemption;
    // A renewal that is left out must not count as late when the store is next asked.
    if (exemption?.letsLapse) this.#renewalDueAtMs = Infinity;
    if (exemption !== undefined) this.#writeExempt();
    else if (before?.untilMs === ENDLESS_MS) {
      this.#write({ ...before, untilMs: Math.max(this.#leasedUntilMs, nowMs + this.#drainMs) });
      this.renewEarly(nowMs);
    }
    return this.#permit !== before || wasLapsing !== this.#isLapsing;
  }

  stateAt(nowMs: number): LeaseState {
    if (!this.#hasLease || nowMs >= this.#leasedUntilMs - this.#drainMs) return "none";
    return !this.isExempt && !this.owesRenewal && this.slot.isBounded() ? "enforced" : "held";
  }

  /** When `next` has something to do, or `fenceAt` changes. */
  nextAtMs(nowMs: number): number {
    const askAtMs = this.#sent !== undefined || this.isOver || this.#isLapsing ? Infinity : this.#dueAtMs;
    if (this.#permit === undefined) return askAtMs;
    if (!this.isWanted) return Math.min(askAtMs, this.#vacateAtMs);
    const drainAtMs = this.#permit.untilMs - this.#drainMs;
    return Math.min(askAtMs, drainAtMs > nowMs && !this.isExempt ? drainAtMs : Infinity);
  }

  /** Returns the fencing token for a worker at `nowMs`, or undefined if no worker may run. */
  fenceAt(nowMs: number): number | undefined {
    const permit = this.#permit;
    return this.isWanted && permit !== undefined && nowMs < permit.untilMs - this.#drainMs ? permit.fence : undefined;
  }

  /** The request that is due. A lease that is no longer wanted is renewed until the worker has finished its calls. */
  next(nowMs: number): StoreRequest | undefined {
    this.#writeExempt();
    if (!this.isWanted && this.#permit !== undefined && nowMs >= this.#vacateAtMs) {
      this.#vacateAtMs = nowMs + VACATE_MS;
      if (this.slot.vacate()) {
        this.#spent = this.#permit.lease;
        this.#permit = undefined;
        this.#dueAtMs = nowMs;
      }
    }
    // A killed worker keeps its lock while it waits for a drive. Its lease has to expire, or no other node could take over.
    if (this.isWorkerStuck && !this.isWanted && this.#permit !== undefined) this.#dueAtMs = nowMs + RETRY_MS;
    if (this.#sent !== undefined || this.isOver || this.#isLapsing || nowMs < this.#dueAtMs) return undefined;
    const request = this.#dueRequest(nowMs);
    this.#exchangeMs = undefined;
    this.#sent = { request, atMs: nowMs };
    return request;
  }

  /** Returns the stall that this reply has ended: the time by which a worker's renewal was late. */
  onReply(reply: StoreReply, nowMs: number): number {
    const { request, atMs } = this.#sent!;
    this.#sent = undefined;
    this.#isFree = false;
    this.#dueAtMs = nowMs + RETRY_MS;
    this.failure = "failure" in reply ? reply.failure : undefined;
    if ("failure" in reply) {
      // A request that has timed out has used up most of a short permit, which leaves no time for a pause.
      if (this.#leaseMs < LEASE_MS) this.#dueAtMs = Math.max(nowMs, atMs + RETRY_MS);
      // Do not retry a failed revoke of an unwanted lease: the lease expires by itself.
      if (request.kind === "revoke" && !this.isWanted) this.#spent = undefined;
      return 0;
    }
    const stallMs = this.isExempt ? 0 : Math.max(0, nowMs - this.#renewalDueAtMs);
    this.#renewalDueAtMs = Infinity;
    if (request.kind === "grant") this.#onExchange(reply.granted!, nowMs);
    else if (request.kind === "look" && this.#hasLease) this.#dueAtMs = nowMs;
    else this.#onKey(request, reply.key, reply.granted, atMs, nowMs);
    return stallMs;
  }

  get #hasLease(): boolean {
    return this.#permit !== undefined && this.#permit.lease !== NO_LEASE;
  }

  #dueRequest(nowMs: number): StoreRequest {
    const permit = this.#permit;
    if (this.#spent !== undefined) return { kind: "revoke", lease: this.#spent };
    if (permit === undefined || permit.lease === NO_LEASE) {
      return this.#isFree ? { kind: "claim", leaseMs: this.#leaseMs } : { kind: "look" };
    }
    // The renewals of a node that hears no answers may still arrive, and would keep the lease from the others.
    if (this.failure !== undefined && nowMs >= permit.untilMs) return { kind: "look" };
    if (this.#exchangeMs !== undefined) return { kind: "grant", leaseMs: this.#exchangeMs };
    return { kind: "renew", lease: permit.lease, keyFence: this.#keyFence ?? permit.fence };
  }

  /** The permit names the new lease before the key moves to it, so that a new agent renews the right one. */
  #onExchange({ lease }: GrantedLease, nowMs: number): void {
    this.#dueAtMs = nowMs;
    if (this.#hasLease) this.#write({ ...this.#permit!, lease }, this.#wasAlone);
  }

  #onKey(
    request: StoreRequest,
    key: OwnerKey | undefined,
    granted: GrantedLease | undefined,
    atMs: number,
    nowMs: number,
  ): void {
    const isOwn = key !== undefined && key.lease === granted?.lease;
    this.otherOwner = isOwn ? undefined : key?.owner;
    if (request.kind === "revoke") {
      this.#spent = undefined;
      // Keep the file for the next lease, because a full disk would have no room for a new one.
      if (this.#permit === undefined && !this.isWanted) this.slot.clear();
    } else if (request.kind === "renew" && this.#permit?.lease !== request.lease) {
      // Ignore the reply, because the worker's permit was withdrawn while the renewal was in flight.
    } else if (isOwn) return this.#extend(key, granted, atMs, nowMs);
    else if (this.isExempt) this.#writeExempt({ lease: NO_LEASE, leaseMs: this.#leaseMs });
    else if (this.#permit !== undefined) {
      this.#write({ ...this.#permit, untilMs: 0 });
      this.#permit = undefined;
    }
    this.#isFree = key === undefined;
    if (this.#isFree || this.#spent !== undefined) this.#dueAtMs = nowMs;
  }

  /** Extends the permit after a claim or a renewal that was sent at `atMs`. */
  #extend(key: OwnerKey, granted: GrantedLease, atMs: number, nowMs: number): void {
    const before = this.#permit?.lease === key.lease ? this.#permit : undefined;
    // After an agent's restart or an exemption, a process may rely on more time than the permit shows. One renewal of
    // the same length covers that time.
    const isDeadlineKnown = this.#leasedUntilMs > 0 && !this.owesRenewal;
    const mayShorten = before === undefined || (isDeadlineKnown && this.slot.mayShorten());
    const wantedMs = Math.max(this.askedMs ?? this.#leaseMs, mayShorten ? 0 : this.#leaseMs);
    const leaseMs = Math.min(granted.leaseMs, wantedMs);
    // A blocked worker would not see an earlier deadline, so a permit shortens only by not being extended.
    const earlierMs = before === undefined ? 0 : before.untilMs === ENDLESS_MS ? this.#leasedUntilMs : before.untilMs;
    this.#leasedUntilMs = Math.max(earlierMs, atMs + OWNER_SHARE * leaseMs);
    this.#keyFence = key.fence;
    // Align the renewal times of all this node's leases, so that the Raft store can confirm them with the same round
    // of heartbeats.
    this.#dueAtMs = atMs < this.#renewFromMs ? nowMs : atMs + alignedDelayMs(leaseTiming(leaseMs).renewMs, atMs);
    if (!this.isExempt) this.#renewalDueAtMs = Math.max(nowMs, this.#dueAtMs);
    const isCovered = this.#leasedUntilMs <= nowMs + OWNER_SHARE * wantedMs;
    if (granted.leaseMs !== wantedMs && isCovered && this.isWanted) {
      this.#exchangeMs = wantedMs;
      this.#dueAtMs = nowMs;
    }
    if (this.isExempt && this.#permit !== undefined) return this.#writeExempt({ lease: key.lease, leaseMs });
    // A worker that was exempt keeps its fence, which may be that of an earlier lease.
    const fence = before?.fence ?? key.fence;
    this.#write({ ...termsOf({ lease: key.lease, leaseMs }), fence, untilMs: this.#leasedUntilMs });
  }

  /** Writes the permit of an exempt worker, unless it is unchanged. */
  #writeExempt(terms: GrantedLease = { lease: this.#permit?.lease ?? NO_LEASE, leaseMs: this.#leaseMs }): void {
    const exemption = this.#exemption;
    if (exemption === undefined || (this.#permit === undefined && !this.isWanted)) return;
    if (terms.lease === NO_LEASE) this.#leasedUntilMs = 0;
    const permit = { ...termsOf(terms), fence: exemption.fence, untilMs: ENDLESS_MS };
    const isWritten = Bun.deepEquals(permit, this.#permit) && this.#wasAlone === exemption.isAlone;
    if (!isWritten) this.#write(permit, exemption.isAlone);
  }

  /**
   * Writes the permit. On failure the lease is left to expire instead of being revoked, since a worker may still run on
   * the previous permit.
   */
  #write(permit: Permit, isAlone: boolean = false): void {
    try {
      if (!isAlone && this.#wasAlone !== false) this.slot.setSoleCopy(undefined);
      this.slot.write(permit);
      if (isAlone) this.slot.setSoleCopy(permit.fence);
      this.#permit = permit;
      this.#wasAlone = isAlone;
    } catch (error) {
      this.#permit = undefined;
      this.failure = toCellError(error).message;
    }
  }
}

function termsOf({ lease, leaseMs }: GrantedLease): Pick<Permit, "lease" | "leaseMs"> {
  return leaseMs === LEASE_MS ? { lease } : { lease, leaseMs };
}
