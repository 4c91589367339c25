import { alignedDelayMs, MS, SECOND, toCellError } from "../../base/mod.ts";
import { ENDLESS_MS, type Permit } from "../../host/home/mod.ts";
import { OWNER_SHARE } from "../../store/kv/mod.ts";
import type { Exemption, LeaseState } from "../core/mod.ts";

/** The lease's time to live after its last renewal. */
export const LEASE_MS = 15 * SECOND;
/** How long a worker's permit to run lasts, counted from when the renewal was requested. */
export const PERMIT_MS = OWNER_SHARE * LEASE_MS;
/** The timeout for a request to the store. */
export const REQUEST_MS_MAX = 2 * SECOND;
/**
 * How long before its lease permit expires an `exactly-one` worker is drained. No worker starts within this time
 * either.
 */
export const DRAIN_MS = 4 * SECOND;
/**
 * The renewal interval. With `PERMIT_MS` and `DRAIN_MS`, a worker survives a store outage of 6 s, which covers several
 * elections.
 */
const RENEW_MS = 2 * SECOND;
/** The interval for polling a key that another node owns, and the delay after a failed request. */
const RETRY_MS = 250 * MS;
/** The interval between checks of whether the worker has exited. */
const VACATE_MS = 50 * MS;
/** The `Permit.lease` of an exempt worker whose node has no lease. No real lease has this id. */
const NO_LEASE = 0;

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
 * - "renew" keeps the lease alive, then reads the key.
 * - "revoke" ends the lease if the key is attached to it.
 */
export type StoreRequest = { readonly kind: "look" | "claim" } | {
  readonly kind: "renew" | "revoke";
  readonly lease: number;
};

/**
 * The store's reply to a `StoreRequest`: the owner key, and the lease that was created or renewed; or the reason for a
 * failure.
 */
export type StoreReply =
  | { readonly key: OwnerKey | undefined; readonly lease?: number | undefined }
  | { readonly failure: string };

/** Storage for the permit that tells a worker how long it may run. */
export interface PermitSlot {
  /** Stores the permit. Throws if it cannot ensure that the worker sees it. */
  write(permit: Permit): void;
  /** Whether no worker relies on a permit without a deadline. */
  isBounded(): boolean;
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
  #isFree = false;
  #asked: { readonly request: StoreRequest; readonly atMs: number } | undefined;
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
    return !this.isWanted && this.#permit === undefined && this.#spent === undefined && this.#asked === undefined;
  }

  /** Whether this node has had the lease, and has not learned of its end. Its permit may have expired. */
  get hasPermit(): boolean {
    return this.#permit !== undefined;
  }

  /** Whether the renewal that `renewEarly` asked for is still outstanding. */
  get owesRenewal(): boolean {
    return this.#permit !== undefined && this.#permit.untilMs < this.#renewFromMs + PERMIT_MS;
  }

  /** Makes a renewal due at once, or after the reply to a request that is in flight. */
  renewEarly(nowMs: number): void {
    this.#renewFromMs = this.#dueAtMs = nowMs;
  }

  /**
   * Begins, changes or ends an exemption. Writes the permit at once, and returns whether it has changed. A worker whose
   * exemption ends without a lease only has the time to drain.
   */
  exempt(exemption: Exemption | undefined, nowMs: number): boolean {
    const before = this.#permit;
    this.#exemption = exemption;
    if (exemption !== undefined) this.#writeExempt();
    else if (before?.untilMs === ENDLESS_MS) {
      this.#write({
        lease: before.lease,
        fence: before.fence,
        untilMs: Math.max(this.#leasedUntilMs, nowMs + DRAIN_MS),
      });
      this.renewEarly(nowMs);
    }
    return this.#permit !== before;
  }

  stateAt(nowMs: number): LeaseState {
    if ((this.#permit?.lease ?? NO_LEASE) === NO_LEASE || nowMs >= this.#leasedUntilMs - DRAIN_MS) return "none";
    return !this.isExempt && !this.owesRenewal && this.slot.isBounded() ? "enforced" : "held";
  }

  /** When `next` has something to do, or `fenceAt` changes. */
  nextAtMs(nowMs: number): number {
    const askAtMs = this.#asked !== undefined || this.isOver ? Infinity : this.#dueAtMs;
    if (this.#permit === undefined) return askAtMs;
    if (!this.isWanted) return Math.min(askAtMs, this.#vacateAtMs);
    const drainAtMs = this.#permit.untilMs - DRAIN_MS;
    return Math.min(askAtMs, drainAtMs > nowMs && !this.isExempt ? drainAtMs : Infinity);
  }

  /** Returns the fencing token for a worker at `nowMs`, or undefined if no worker may run. */
  fenceAt(nowMs: number): number | undefined {
    const permit = this.#permit;
    return this.isWanted && permit !== undefined && nowMs < permit.untilMs - DRAIN_MS ? permit.fence : undefined;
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
    if (this.#asked !== undefined || this.isOver || nowMs < this.#dueAtMs) return undefined;
    const request: StoreRequest = this.#spent !== undefined
      ? { kind: "revoke", lease: this.#spent }
      : this.#permit !== undefined && this.#permit.lease !== NO_LEASE
      ? { kind: "renew", lease: this.#permit.lease }
      : { kind: this.#isFree ? "claim" : "look" };
    this.#asked = { request, atMs: nowMs };
    return request;
  }

  onReply(reply: StoreReply, nowMs: number): void {
    const { request, atMs } = this.#asked!;
    this.#asked = undefined;
    this.#isFree = false;
    this.#dueAtMs = nowMs + RETRY_MS;
    this.failure = "failure" in reply ? reply.failure : undefined;
    if ("failure" in reply) {
      // Do not retry a failed revoke of an unwanted lease: the lease expires by itself.
      if (request.kind === "revoke" && !this.isWanted) this.#spent = undefined;
      return;
    }
    const { key, lease } = reply;
    const isOwn = key !== undefined && key.lease === lease;
    this.otherOwner = isOwn ? undefined : key?.owner;
    if (request.kind === "revoke") {
      this.#spent = undefined;
      if (this.#permit === undefined) this.slot.clear();
    } else if (request.kind === "renew" && this.#permit?.lease !== request.lease) {
      // Ignore the reply, because the worker's permit was withdrawn while the renewal was in flight.
    } else if (isOwn) {
      // Align the renewal times of all this node's leases, so that the Raft store can confirm them with the same round
      // of heartbeats.
      this.#dueAtMs = atMs < this.#renewFromMs ? nowMs : atMs + alignedDelayMs(RENEW_MS, atMs);
      this.#leasedUntilMs = atMs + PERMIT_MS;
      if (this.isExempt && this.#permit !== undefined) return this.#writeExempt(key.lease);
      // A worker that was exempt keeps its fence, which may be that of an earlier lease.
      const fence = this.#permit?.lease === key.lease ? this.#permit.fence : key.fence;
      return this.#write({ lease: key.lease, fence, untilMs: this.#leasedUntilMs });
    } else if (this.isExempt) this.#writeExempt(NO_LEASE);
    else if (this.#permit !== undefined) {
      this.#write({ ...this.#permit, untilMs: 0 });
      this.#permit = undefined;
    }
    this.#isFree = key === undefined;
    if (this.#isFree || this.#spent !== undefined) this.#dueAtMs = nowMs;
  }

  /** Writes the permit of an exempt worker, unless it is unchanged. */
  #writeExempt(lease: number = this.#permit?.lease ?? NO_LEASE): void {
    const exemption = this.#exemption;
    const permit = this.#permit;
    if (exemption === undefined || (permit === undefined && !this.isWanted)) return;
    if (lease === NO_LEASE) this.#leasedUntilMs = 0;
    const isWritten = permit?.untilMs === ENDLESS_MS && permit.lease === lease && permit.fence === exemption.fence &&
      this.#wasAlone === exemption.isAlone;
    if (!isWritten) this.#write({ lease, fence: exemption.fence, untilMs: ENDLESS_MS }, exemption.isAlone);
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
