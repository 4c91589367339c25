import { alignedDelayMs, MS, SECOND, toCellError } from "../../../base/mod.ts";
import type { Permit } from "../../../host/home/mod.ts";
import { OWNER_SHARE } from "../../../store/kv/mod.ts";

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

  /** When `next` has something to do, or `fenceAt` changes. */
  nextAtMs(nowMs: number): number {
    const askAtMs = this.#asked !== undefined || this.isOver ? Infinity : this.#dueAtMs;
    if (this.#permit === undefined) return askAtMs;
    if (!this.isWanted) return Math.min(askAtMs, this.#vacateAtMs);
    const drainAtMs = this.#permit.untilMs - DRAIN_MS;
    return Math.min(askAtMs, drainAtMs > nowMs ? drainAtMs : Infinity);
  }

  /** Returns the fencing token for a worker at `nowMs`, or undefined if no worker may run. */
  fenceAt(nowMs: number): number | undefined {
    const permit = this.#permit;
    return this.isWanted && permit !== undefined && nowMs < permit.untilMs - DRAIN_MS ? permit.fence : undefined;
  }

  /** The request that is due. A lease that is no longer wanted is renewed until the worker has finished its calls. */
  next(nowMs: number): StoreRequest | undefined {
    if (!this.isWanted && this.#permit !== undefined && nowMs >= this.#vacateAtMs) {
      this.#vacateAtMs = nowMs + VACATE_MS;
      if (this.slot.vacate()) [this.#spent, this.#permit, this.#dueAtMs] = [this.#permit.lease, undefined, nowMs];
    }
    if (this.#asked !== undefined || this.isOver || nowMs < this.#dueAtMs) return undefined;
    const request: StoreRequest = this.#spent !== undefined
      ? { kind: "revoke", lease: this.#spent }
      : this.#permit !== undefined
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
      this.slot.clear();
    } else if (request.kind === "renew" && this.#permit === undefined) {
      // Ignore the reply, because the worker's permit was withdrawn while the renewal was in flight.
    } else if (isOwn) {
      // Align the renewal times of all this node's leases, so that the Raft store can confirm them with the same round
      // of heartbeats.
      this.#dueAtMs = atMs < this.#renewFromMs ? nowMs : atMs + alignedDelayMs(RENEW_MS, atMs);
      return this.#write({ lease: key.lease, fence: key.fence, untilMs: atMs + PERMIT_MS });
    } else if (this.#permit !== undefined) {
      this.#write({ ...this.#permit, untilMs: 0 });
      this.#permit = undefined;
    }
    this.#isFree = key === undefined;
    if (this.#isFree || this.#spent !== undefined) this.#dueAtMs = nowMs;
  }

  /**
   * Writes the permit. On failure the lease is left to expire instead of being revoked, since a worker may still run on
   * the previous permit.
   */
  #write(permit: Permit): void {
    try {
      this.slot.write(permit);
      this.#permit = permit;
    } catch (error) {
      this.#permit = undefined;
      this.failure = toCellError(error).message;
    }
  }
}
