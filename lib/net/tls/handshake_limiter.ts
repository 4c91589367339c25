import { addCount, assert, KeyedBuckets, TokenBucket } from "../../base/mod.ts";
import type { TlsLimits } from "./unauthenticated_client_limits.ts";
import { networkOf } from "../link/mod.ts";

/**
 * The maximum number of addresses with their own rate limit. Beyond it, the least recent address without an
 * unauthenticated peer is evicted. An attacker with that many addresses is still bound by the overall rate.
 */
export const ADDRESSES_MAX = 4096;

/** The reason why a client may not begin a handshake. */
export type Refusal = "too many at once" | "too many of this address" | "too fast" | "too fast from this address";

/**
 * Limits the number of unauthenticated clients and the rate of new ones, both overall and per address. The rates are
 * token buckets that hold one second's worth. A refused client costs only the accept. Call `leave` exactly once for
 * each admitted client.
 */
export class HandshakeLimiter {
  /** The number of unauthenticated peers of each network that has any. */
  private readonly insideOf = new Map<string, number>();
  private readonly byAddress: KeyedBuckets;
  private readonly rate: TokenBucket;
  private insideCount = 0;

  constructor(private readonly limits: TlsLimits) {
    this.rate = new TokenBucket(limits.connectionsPerSecond, limits.connectionsPerSecond, performance.now());
    const perSecond = limits.connectionsPerSecondPerAddress;
    this.byAddress = new KeyedBuckets(perSecond, perSecond, ADDRESSES_MAX, (network) => this.insideOf.has(network));
  }

  /** The current number of unauthenticated peers. */
  get inside(): number {
    return this.insideCount;
  }

  /** The number of addresses whose rate is tracked. */
  get addressCount(): number {
    return this.byAddress.size;
  }

  /** Admits a client from `address`, or returns the reason for refusing it. */
  enter(address: string): Refusal | undefined {
    const { limits } = this;
    const nowMs = performance.now();
    const network = networkOf(address);
    const ownRate = this.byAddress.of(network, nowMs);
    const inside = this.insideOf.get(network) ?? 0;
    // Check the address's rate first, so that one address cannot use up the overall rate.
    if (!ownRate.hasToken(nowMs)) return "too fast from this address";
    if (!this.rate.hasToken(nowMs)) return "too fast";
    // Check these last: a client refused for these reasons can be admitted as soon as another leaves.
    if (inside >= limits.unauthenticatedPerAddressMax) return "too many of this address";
    if (this.insideCount >= limits.unauthenticatedMax) return "too many at once";
    ownRate.take(nowMs);
    this.rate.take(nowMs);
    this.insideOf.set(network, inside + 1);
    this.insideCount++;
    return undefined;
  }

  /** Records that an admitted client from `address` has disconnected or authenticated. */
  leave(address: string): void {
    const network = networkOf(address);
    assert(this.insideOf.has(network), "whoever leaves has been let in");
    addCount(this.insideOf, network, -1);
    this.insideCount--;
  }
}
