import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import { lockKey } from "../kv/mod.ts";
import { isSilence, STORE_TIMEOUT_MS, type StoreClient } from "./store_client.ts";

/** The fractions of the TTL after which a lease is renewed, and after which it counts as lost without a renewal. */
const RENEWAL_SHARE = 0.2;
const LOSS_SHARE = 0.6;
/**
 * The fraction of the TTL within which the owner must stop after its lease counts as lost. With `LOSS_SHARE` it adds up
 * to four fifths of the TTL, which is how long a lease is guaranteed to last after it was requested.
 */
const GRACE_SHARE = 0.2;
/** The maximum number of leases that `get` asks for while the store grants them too slowly. */
const ATTEMPTS_MAX = 5;

/** The lease of a lock's key, which is kept alive until it is released or lost. */
export class RenewingLease {
  /** Called after each renewal. */
  onRenewed: () => void = () => {};
  readonly #loss = new AbortController();
  #renewal: Timer | undefined;
  #end: Timer | undefined;
  #isReleased = false;
  #renewedAtMs = 0;

  private constructor(
    private readonly client: Pick<StoreClient, "ask">,
    private readonly prefix: string,
    readonly lease: number,
    private readonly ttlMs: number,
    renewedAtMs: number,
  ) {
    this.#renewed(renewedAtMs);
  }

  /**
   * Acquires a lease for the lock with this key prefix. Its TTL counts from the request, so a lease that was granted
   * after a long wait has little time left; this then lets it expire and requests another.
   * Throws DEADLINE_EXCEEDED if the store stays that slow.
   */
  static async get(client: Pick<StoreClient, "ask">, prefix: string, ttlMs: number): Promise<RenewingLease> {
    for (let attempt = 1;; attempt++) {
      const askedAtMs = performance.now();
      const { lease, ttl_secs } = await client.ask("lease", { ttl_secs: ttlMs / SECOND });
      const tookMs = performance.now() - askedAtMs;
      if (tookMs < ttlMs * LOSS_SHARE / 2) {
        return new RenewingLease(client, prefix, lease, ttl_secs * SECOND, askedAtMs);
      }
      if (attempt < ATTEMPTS_MAX) continue;
      const found = `the store takes ${(tookMs / SECOND).toFixed(1)} s to answer`;
      throw new CellError("DEADLINE_EXCEEDED", `getting a lease of ${ttl_secs} s: ${found}. Choose a longer TTL`);
    }
  }

  /** Aborted when the lease is lost or soon may be; the reason is an error that says why. */
  get lost(): AbortSignal {
    return this.#loss.signal;
  }

  /** The time that the owner has to stop after `lost` is aborted. */
  get graceMs(): number {
    return this.ttlMs * GRACE_SHARE;
  }

  /** The time by which the owner must have stopped, unless the lease is renewed. */
  get leftMs(): number {
    return this.#renewedAtMs + this.ttlMs * (LOSS_SHARE + GRACE_SHARE) - performance.now();
  }

  /** Revokes the lease, and deletes its key. If the store does not answer, the lease expires by itself. */
  async release(): Promise<void> {
    this.#isReleased = true;
    this.#stop();
    if (this.#loss.signal.aborted) return;
    await this.#giveUp(Math.min(this.graceMs, STORE_TIMEOUT_MS)).catch((error) => {
      if (!isSilence(error) && toCellError(error).code !== "NOT_FOUND") throw error;
    });
  }

  /**
   * Revokes a lost lease, so that other clients need not wait for its keys to expire. Throws if the store does not
   * answer.
   */
  async revoke(): Promise<void> {
    await this.#giveUp().catch((error) => {
      if (isSilence(error) || toCellError(error).code !== "NOT_FOUND") throw error;
    });
  }

  /** Deletes the key first, because the store revokes no lease that holds a command's lock. */
  async #giveUp(timeoutMs?: number): Promise<void> {
    const { lease } = this;
    const key = lockKey(this.prefix, lease);
    await this.client.ask("txn", { if: [{ key, lease }], then: [{ op: "delete", key }] }, timeoutMs);
    await this.client.ask("revoke", { lease }, timeoutMs);
  }

  #renewed(askedAtMs: number): void {
    this.#stop();
    this.#renewedAtMs = askedAtMs;
    this.onRenewed();
    const untilShare = (share: number) => Math.max(0, askedAtMs + this.ttlMs * share - performance.now());
    const silence = `the store has not answered for ${this.#seconds(LOSS_SHARE)} s`;
    this.#end = setTimeout(() => this.#lose(silence), untilShare(LOSS_SHARE));
    this.#renewal = setTimeout(() => void this.#renew(), untilShare(RENEWAL_SHARE));
  }

  async #renew(): Promise<void> {
    const askedAtMs = performance.now();
    try {
      await this.client.ask("keep_alive", { lease: this.lease }, this.ttlMs);
      if (!this.#isReleased && !this.lost.aborted) this.#renewed(askedAtMs);
    } catch (error) {
      // Ignore a missing answer here; the `#end` timer handles that.
      if (!this.#isReleased && !isSilence(error)) this.#lose(toCellError(error).message);
    }
  }

  #lose(why: string): void {
    this.#stop();
    this.#loss.abort(new CellError("ABORTED", why));
  }

  #stop(): void {
    clearTimeout(this.#end);
    clearTimeout(this.#renewal);
  }

  #seconds(share: number): string {
    return (this.ttlMs * share / SECOND).toFixed(1);
  }
}
