import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";

/** The maximum number of packets per sender in `WINDOW_MS`. Answers to this node's own queries do not count. */
export const WINDOW_PACKETS_MAX = 50;
/** The length of the rate-limit window. */
export const WINDOW_MS = 10 * SECOND;
/** How long a sender that exceeds the limit is ignored. */
export const BAN_MS = 5 * MINUTE;
/** The maximum number of senders counted, and of senders banned. It bounds the memory that forged addresses can use. */
export const SENDERS_MAX = 16_384;

/** The rate limit by IP address. It also bounds what a forged query can reflect at one victim. */
export class SenderLimit {
  readonly #counts = new Map<Binary, number>();
  /** When each sender's ban ends, earliest first. */
  readonly #bannedUntil = new Map<Binary, number>();
  #windowEndMs = -Infinity;

  /** The number of banned senders, as of the last packet received. */
  get banned(): number {
    return this.#bannedUntil.size;
  }

  /** Counts a packet. False if it has to be dropped. */
  admits(sender: Binary, nowMs: number): boolean {
    if (nowMs >= this.#windowEndMs) this.#beginWindow(nowMs);
    if ((this.#bannedUntil.get(sender) ?? -Infinity) > nowMs) return false;
    if (this.#counts.size >= SENDERS_MAX) this.#counts.clear();
    const count = (this.#counts.get(sender) ?? 0) + 1;
    this.#counts.set(sender, count);
    if (count <= WINDOW_PACKETS_MAX) return true;
    if (this.#bannedUntil.size >= SENDERS_MAX) this.#bannedUntil.delete(this.#bannedUntil.keys().next().value!);
    this.#bannedUntil.set(sender, nowMs + BAN_MS);
    return false;
  }

  #beginWindow(nowMs: number): void {
    this.#windowEndMs = nowMs + WINDOW_MS;
    this.#counts.clear();
    for (const [sender, untilMs] of this.#bannedUntil) {
      if (untilMs > nowMs) break;
      this.#bannedUntil.delete(sender);
    }
  }
}

/**
 * The burst of queries that this node may send to one receiver. With one more every 400 ms, a 10 s window has at most
 * 45, which is below `WINDOW_PACKETS_MAX`.
 */
const BURST_PACKETS = 20;
const PACKET_SPACING_MS = 400;

/** Keeps this node's own queries below the limit of their receiver. In a small network they all go to the same few nodes. */
export class QueryRateLimiter {
  /** When each receiver's burst allowance is fully restored. */
  readonly #restedAt = new Map<Binary, number>();

  /**
   * Charges one packet to the allowance of `receiver`, and returns the earliest time at which the packet may be sent.
   */
  reserve(receiver: Binary, nowMs: number): number {
    const restedAtMs = Math.max(this.#restedAt.get(receiver) ?? nowMs, nowMs) + PACKET_SPACING_MS;
    this.#restedAt.set(receiver, restedAtMs);
    return Math.max(nowMs, restedAtMs - BURST_PACKETS * PACKET_SPACING_MS);
  }

  /** Returns, for each receiver, the time until its burst allowance is fully restored. */
  debts(nowMs: number): [receiver: Binary, ms: number][] {
    this.sweep(nowMs);
    return [...this.#restedAt].map(([receiver, atMs]) => [receiver, atMs - nowMs]);
  }

  /** Restores one entry of the `debts` that an earlier node at this address saved. */
  owe(receiver: Binary, ms: number, nowMs: number): void {
    this.#restedAt.set(receiver, nowMs + Math.min(ms, BURST_PACKETS * PACKET_SPACING_MS));
  }

  sweep(nowMs: number): void {
    for (const [receiver, atMs] of this.#restedAt) if (atMs <= nowMs) this.#restedAt.delete(receiver);
  }
}
