import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";

/** A sender may send so many packets in a window; answers to this node's own queries do not count. */
export const WINDOW_PACKETS_MAX = 50;
/** The length of that window. */
export const WINDOW_MS = 10 * SECOND;
/** A sender that sends more is not heard for so long. */
export const BAN_MS = 5 * MINUTE;
/** Senders that are counted, and as many that are banned. Forged addresses cannot take more memory. */
export const SENDERS_MAX = 16_384;

/** The rate limit by IP address. It also bounds what a forged query can reflect at one victim. */
export class SenderLimit {
  readonly #counts = new Map<Binary, number>();
  /** The ban that ends first comes first. */
  readonly #bannedUntil = new Map<Binary, number>();
  #windowEndMs = -Infinity;

  /** Senders that are banned, or were until the last packet. */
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

/** With a burst of 20 and one more packet every 400 ms, no window has more than 45. */
const BURST_PACKETS = 20;
const PACKET_SPACING_MS = 400;

/** Keeps this node's own queries below the limit of their receiver. In a small network they all go to the same few nodes. */
export class QueryRateLimiter {
  /** When the receiver's allowance is whole again. */
  readonly #restedAt = new Map<Binary, number>();

  /** Reserves a packet and returns when it may leave. */
  reserve(receiver: Binary, nowMs: number): number {
    const restedAtMs = Math.max(this.#restedAt.get(receiver) ?? nowMs, nowMs) + PACKET_SPACING_MS;
    this.#restedAt.set(receiver, restedAtMs);
    return Math.max(nowMs, restedAtMs - BURST_PACKETS * PACKET_SPACING_MS);
  }

  /** For each receiver, how long it takes until its allowance is whole again. */
  debts(nowMs: number): [receiver: Binary, ms: number][] {
    this.sweep(nowMs);
    return [...this.#restedAt].map(([receiver, atMs]) => [receiver, atMs - nowMs]);
  }

  /** Takes over one of the `debts` of an earlier node at this address. */
  owe(receiver: Binary, ms: number, nowMs: number): void {
    this.#restedAt.set(receiver, nowMs + Math.min(ms, BURST_PACKETS * PACKET_SPACING_MS));
  }

  sweep(nowMs: number): void {
    for (const [receiver, atMs] of this.#restedAt) if (atMs <= nowMs) this.#restedAt.delete(receiver);
  }
}
