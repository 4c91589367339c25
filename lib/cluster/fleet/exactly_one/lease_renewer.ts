import { MS, SECOND, toCellError } from "../../../base/mod.ts";
import type { Permit } from "../../../host/home/mod.ts";
import { OWNER_SHARE } from "../../../store/kv/mod.ts";

/** The store ends a lease so long after its last renewal. */
export const LEASE_MS = 15 * SECOND;
/** A permit lasts so long from the moment at which the renewal was asked for. */
export const PERMIT_MS = OWNER_SHARE * LEASE_MS;
/** A driver gives up a request after this time. */
export const REQUEST_MS_MAX = 2 * SECOND;
/** So long before its permit ends the worker is drained, and none is started. */
export const DRAIN_MS = 4 * SECOND;
/** With `PERMIT_MS` and `DRAIN_MS`: the store may be silent for 6 s, which is several elections, and nothing ends. */
const RENEW_MS = 2 * SECOND;
/** Between two reads of a key that another node has, and after a request that failed. */
const RETRY_MS = 250 * MS;
/** Between two checks whether the worker has ended. */
const VACATE_MS = 50 * MS;

/** The service's key in the store. */
export interface OwnerKey {
  /** The key goes with this lease. */
  readonly lease: number;
  /** The revision at which it was created. */
  readonly fence: number;
  /** The name of the node. */
  readonly owner: string;
}

/**
 * - "look" reads the key.
 * - "claim" gets a new lease, and creates the key with it unless the key exists.
 * - "renew" keeps the lease alive, then reads the key.
 * - "revoke" ends the lease if the key has it.
 */
export type StoreRequest = { readonly kind: "look" | "claim" } | {
  readonly kind: "renew" | "revoke";
  readonly lease: number;
};

/** The key after a request, and the lease that the request has made or kept alive; or why the store has not answered. */
export type StoreReply =
  | { readonly key: OwnerKey | undefined; readonly lease?: number | undefined }
  | { readonly failure: string };

/** Where the worker finds its permit. */
export interface PermitSlot {
  /** Throws if the worker may not see it. */
  write(permit: Permit): void;
  /** Withdraws the permit if no worker runs, so that none can begin; returns whether it did. */
  vacate(): boolean;
  /** The lease is given back: nothing has to be remembered. */
  clear(): void;
}

/**
 * Acquires, renews and releases one service's lease for this node: a state machine without I/O. The driver calls `next`
 * at `nextAtMs` and after every change, sends the request that it returns, and always calls `onReply`. All times are of
 * one clock that counts sleep.
 */
export class LeaseRenewer {
  /** Whether placement has chosen this node. */
  isWanted = false;
  /** Why the last request has failed; undefined if it has not. */
  failure: string | undefined;
  /** The node that had the key at the last read, if the key did not have this renewer's lease. */
  otherOwner: string | undefined;
  #permit: Permit | undefined;
  /** A lease without a worker, to be given back. */
  #spent: number | undefined;
  #isFree = false;
  #asked: { readonly request: StoreRequest; readonly atMs: number } | undefined;
  #dueAtMs = 0;
  #vacateAtMs = 0;

  /** `inherited` is what the agent before this one has left in the slot. */
  constructor(private readonly slot: PermitSlot, inherited?: Permit) {
    if (inherited?.untilMs === 0) this.#spent = inherited.lease;
    else this.#permit = inherited;
  }

  /** Whether there is nothing to want, to keep or to give back. */
  get isOver(): boolean {
    return !this.isWanted && this.#permit === undefined && this.#spent === undefined && this.#asked === undefined;
  }

  /** When `next` has something to do, or `fenceAt` changes. */
  nextAtMs(nowMs: number): number {
    const askAtMs = this.#asked !== undefined || this.isOver ? Infinity : this.#dueAtMs;
    if (this.#permit === undefined) return askAtMs;
    if (!this.isWanted) return Math.min(askAtMs, this.#vacateAtMs);
    const drainAtMs = this.#permit.untilMs - DRAIN_MS;
    return Math.min(askAtMs, drainAtMs > nowMs ? drainAtMs : Infinity);
  }

  /** The fence under which a worker may run now; undefined if none may. */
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
      // The lease ends by itself, and a node that wants nothing does not ask for ever.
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
      // The permit was withdrawn while the renewal was under way.
    } else if (isOwn) {
      this.#dueAtMs = atMs + RENEW_MS;
      return this.#write({ lease: key.lease, fence: key.fence, untilMs: atMs + PERMIT_MS });
    } else if (this.#permit !== undefined) {
      this.#write({ ...this.#permit, untilMs: 0 });
      this.#permit = undefined;
    }
    this.#isFree = key === undefined;
    if (this.#isFree || this.#spent !== undefined) this.#dueAtMs = nowMs;
  }

  /** A lease whose permit cannot be written is left to end by itself: a worker may run on the last one. */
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
