import { assert, KeyedBuckets, TokenBucket } from "../../base/mod.ts";
import type { TlsLimits } from "./unauthenticated_client_limits.ts";

/**
 * Addresses that are remembered. When one more comes, the least recent of those without an unauthenticated peer inside
 * is forgotten; it may then be as fast as a new one, and whoever has so many addresses is held up by the rate for all.
 */
export const ADDRESSES_MAX = 4096;

/** Why somebody is not let in. */
export type Refusal = "too many at once" | "too many of this address" | "too fast" | "too fast from this address";

/**
 * Who may begin a handshake: counts those who have not proved who they are, altogether and by address, and how fast new
 * ones come (a token bucket of one second's worth, altogether and by address). Whoever is refused costs nothing but the
 * accept; whoever is let in must `leave` exactly once.
 */
export class HandshakeLimiter {
  /** The number of unauthenticated peers inside, for each network that has some. */
  private readonly insideOf = new Map<string, number>();
  private readonly byAddress: KeyedBuckets;
  private readonly rate: TokenBucket;
  private insideCount = 0;

  constructor(private readonly limits: TlsLimits) {
    this.rate = new TokenBucket(limits.connectionsPerSecond, limits.connectionsPerSecond, performance.now());
    const perSecond = limits.connectionsPerSecondPerAddress;
    this.byAddress = new KeyedBuckets(perSecond, perSecond, ADDRESSES_MAX, (network) => this.insideOf.has(network));
  }

  /** Unauthenticated peers inside. */
  get inside(): number {
    return this.insideCount;
  }

  /** Addresses that are remembered. */
  get addressCount(): number {
    return this.byAddress.size;
  }

  /** Lets a client of `address` in, or says why not. */
  enter(address: string): Refusal | undefined {
    const { limits } = this;
    const nowMs = performance.now();
    const network = networkOf(address);
    const ownRate = this.byAddress.of(network, nowMs);
    const inside = this.insideOf.get(network) ?? 0;
    // One address must not use up what the others may do.
    if (!ownRate.hasToken(nowMs)) return "too fast from this address";
    if (!this.rate.hasToken(nowMs)) return "too fast";
    // Last: whoever hears one of these may come in when another has left.
    if (inside >= limits.unauthenticatedPerAddressMax) return "too many of this address";
    if (this.insideCount >= limits.unauthenticatedMax) return "too many at once";
    ownRate.take(nowMs);
    this.rate.take(nowMs);
    this.insideOf.set(network, inside + 1);
    this.insideCount++;
    return undefined;
  }

  /** A client of `address` that was let in is gone, or has proved who it is. */
  leave(address: string): void {
    const network = networkOf(address);
    const inside = this.insideOf.get(network);
    assert(inside !== undefined, "whoever leaves has been let in");
    if (inside > 1) this.insideOf.set(network, inside - 1);
    else this.insideOf.delete(network);
    this.insideCount--;
  }
}

/** Whom an address belongs to: itself for IPv4, its first 64 bits for IPv6, of which one customer has all. */
export function networkOf(address: string): string {
  if (!address.includes(":")) return address;
  const [head = "", tail] = address.replace(/%.*$/, "").split("::");
  const groups = head === "" ? [] : head.split(":");
  if (tail !== undefined) {
    const behind = tail === "" ? 0 : tail.split(":").length;
    while (groups.length + behind < 8) groups.push("0");
    groups.push(...tail.split(":"));
  }
  return groups.slice(0, 4).map((group) => parseInt(group || "0", 16).toString(16)).join(":");
}
